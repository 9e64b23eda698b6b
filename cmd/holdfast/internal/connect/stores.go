package connect

// The command can open each store that this file imports. Everything else that it must know
// about a store is in the table of package storeurl.
import (
	"github.com/holdfast-go/holdfast/internal/storeurl"
	_ "github.com/holdfast-go/holdfast/store/etcdstore"
	_ "github.com/holdfast-go/holdfast/store/memstore"
	"github.com/holdfast-go/holdfast/store/mysqlstore"
	"github.com/holdfast-go/holdfast/store/postgresstore"
	_ "github.com/holdfast-go/holdfast/store/redisstore"
	_ "github.com/holdfast-go/holdfast/store/sqlitestore"
	_ "github.com/holdfast-go/holdfast/store/zkstore"
)

// schemas has the function behind "init --print" for each store that has tables. The table
// cannot refer to them, because the stores import it.
var schemas = map[*storeurl.Info]func(url string) (string, error){
	storeurl.MySQL:      mysqlstore.Schema,
	storeurl.PostgreSQL: postgresstore.Schema,
}

// SchemaFunc returns the function that prints the SQL for the store of url, or nil if that
// store has no tables.
func SchemaFunc(url string) func(url string) (string, error) { return schemas[storeurl.Lookup(url)] }
