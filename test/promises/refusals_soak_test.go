//go:build soak && unix

package promises

import (
	"fmt"
	"testing"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/test/testutil/mongotest"
	"github.com/holdfast-go/holdfast/test/testutil/mysqltest"
	"github.com/holdfast-go/holdfast/test/testutil/pgtest"
	"github.com/holdfast-go/holdfast/test/testutil/redistest"
	"github.com/holdfast-go/holdfast/test/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/testutil/stores"
)

// demandReplica causes NOREPLICAS, as when a replica reconnects.
func demandReplica(_ *testing.T, d stores.Deployment) (string, func(bool)) {
	return d.URL, func(on bool) {
		for _, s := range d.Servers {
			s.(*redistest.Server).Do("CONFIG", "SET", "min-replicas-to-write", map[bool]int{true: 9}[on])
		}
	}
}

// failPostgresWrites causes lock_not_available.
func failPostgresWrites(t *testing.T, d stores.Deployment) (string, func(bool)) {
	createTables(t, d)
	pgtest.Exec(t, d.URL, `CREATE TABLE refusal AS SELECT false AS active;
		CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
			IF (SELECT active FROM refusal) THEN RAISE lock_not_available; END IF; RETURN NULL; END $$;
		CREATE TRIGGER refuse BEFORE INSERT OR UPDATE ON holdfast_locks EXECUTE FUNCTION refuse();
		CREATE TRIGGER refuse BEFORE INSERT OR UPDATE ON holdfast_locks_values EXECUTE FUNCTION refuse()`)
	return d.URL, func(on bool) { pgtest.Exec(t, d.URL, fmt.Sprint("UPDATE refusal SET active = ", on)) }
}

// failMySQLWrites makes the server read-only, as it is during a switchover.
func failMySQLWrites(t *testing.T, d stores.Deployment) (string, func(bool)) {
	createTables(t, d)
	return d.URL, func(on bool) { d.Servers[0].(*mysqltest.Server).Exec(t, fmt.Sprint("SET GLOBAL read_only = ", on)) }
}

func createTables(t *testing.T, d stores.Deployment) {
	c, err := holdfast.Open(t.Context(), d.URL, nil)
	servertest.Check(t, err)
	defer c.Close(t.Context())
	servertest.Check(t, c.Init(t.Context(), nil))
}

// failMongoCommands causes NotWritablePrimary, as during an election.
func failMongoCommands(_ *testing.T, d stores.Deployment) (string, func(bool)) {
	return d.URL, func(on bool) {
		d.Servers[0].(*mongotest.Server).Admin("configureFailPoint", "failCommand", bson.M{
			"mode": map[bool]string{true: "alwaysOn", false: "off"}[on],
			"data": bson.M{"failCommands": bson.A{"findAndModify", "aggregate", "insert", "update"}, "errorCode": 10107},
		})
	}
}
