//go:build soak

package gocronlock_test

import (
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/etcdtest"
	"github.com/holdfast-go/holdfast/internal/testutil/mysqltest"
	"github.com/holdfast-go/holdfast/internal/testutil/pgtest"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/zktest"
	_ "github.com/holdfast-go/holdfast/store/etcdstore"
	_ "github.com/holdfast-go/holdfast/store/mysqlstore"
	_ "github.com/holdfast-go/holdfast/store/postgresstore"
	_ "github.com/holdfast-go/holdfast/store/redisstore"
	_ "github.com/holdfast-go/holdfast/store/sqlitestore"
	_ "github.com/holdfast-go/holdfast/store/zkstore"
)

func TestRealStores(t *testing.T) {
	for name, start := range map[string]func(*testing.T) string{
		"sqlite":    func(t *testing.T) string { return "sqlite:" + t.TempDir() },
		"redis":     func(t *testing.T) string { return redistest.Start(t, redistest.Spec{}).URL() },
		"postgres":  func(t *testing.T) string { return pgtest.Start(t, pgtest.Options{}).URL(t) },
		"mysql":     func(t *testing.T) string { return mysqltest.Start(t, mysqltest.Options{}).URL(t) },
		"zookeeper": func(t *testing.T) string { return zktest.Start(t, zktest.Options{}).URL(t) },
		"etcd":      func(t *testing.T) string { return etcdtest.Start(t, etcdtest.Options{}).URL(t) },
		"redlock": func(t *testing.T) string {
			var nodes []string
			for range 3 {
				nodes = append(nodes, redistest.Start(t, redistest.Spec{}).Addr())
			}
			return "redlock://" + strings.Join(nodes, ",") + "?quarantine=off"
		},
	} {
		t.Run(name, func(t *testing.T) {
			url := start(t)
			checkStore(t, func() (*holdfast.Client, error) { return holdfast.Open(t.Context(), url, nil) })
		})
	}
}
