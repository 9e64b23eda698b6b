//go:build soak && unix

package settings

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/test/testutil/etcdtest"
	"github.com/holdfast-go/holdfast/test/testutil/k8stest"
	"github.com/holdfast-go/holdfast/test/testutil/mongotest"
	"github.com/holdfast-go/holdfast/test/testutil/mysqltest"
	"github.com/holdfast-go/holdfast/test/testutil/pgtest"
	"github.com/holdfast-go/holdfast/test/testutil/redistest"
	"github.com/holdfast-go/holdfast/test/testutil/stores"
	"github.com/holdfast-go/holdfast/test/testutil/zktest"
)

// Each function returns a store whose server answers, but lacks the peers that a write needs.
var withoutPeers = map[string]func(*testing.T) (url, want string){
	"redis": func(t *testing.T) (string, string) {
		s := redistest.Start(t, redistest.Spec{})
		s.Do("CONFIG", "SET", "min-replicas-to-write", "1")
		return "redis://" + s.Addr(), "min-replicas-to-write"
	},
	"redlock": func(t *testing.T) (string, string) {
		d := stores.Named("redlock").Start(t)
		d.Servers[0].Kill()
		d.Servers[1].Kill()
		return d.URL, "1 of 3"
	},
	"postgres": func(t *testing.T) (string, string) {
		s := pgtest.Start(t, pgtest.Options{Durable: true})
		url := s.URL(t)
		must(t, open(t, url, nil).Init(t.Context(), nil))
		s.Exec(t, "ALTER SYSTEM SET synchronous_standby_names = 'gone'")
		s.Exec(t, "SELECT pg_reload_conf()")
		return url, "replica"
	},
	"mysql": func(t *testing.T) (string, string) {
		s := mysqltest.Start(t, mysqltest.Options{Binlog: true})
		url := s.URL(t)
		must(t, open(t, url, nil).Init(t.Context(), nil))
		s.Exec(t, "SET GLOBAL rpl_semi_sync_master_timeout = 3600000, GLOBAL rpl_semi_sync_master_enabled = ON")
		return url, "replica"
	},
	"zookeeper": func(t *testing.T) (string, string) {
		e := zktest.StartEnsemble(t, zktest.Options{})
		url := e.URL(t)
		e.Servers[0].Kill()
		e.Servers[1].Kill()
		return url, "quorum"
	},
	"etcd": func(t *testing.T) (string, string) {
		e := etcdtest.StartEnsemble(t, etcdtest.Options{})
		e.Servers[0].Kill()
		e.Servers[1].Kill()
		return e.URL(t), "a member answers"
	},
	"kubernetes": func(t *testing.T) (string, string) {
		s := k8stest.Start(t, k8stest.Options{})
		url := s.URL(t)
		s.Etcd.Kill()
		return url, "etcd"
	},
	"mongodb": func(t *testing.T) (string, string) {
		e := mongotest.StartEnsemble(t, mongotest.Options{Arbiter: true})
		e.Follower().Kill()
		url := e.URL(t)
		_, err := open(t, url, &holdfast.Options{NoPing: true}).Holders(t.Context())
		if !strings.Contains(fmt.Sprint(err), "the primary answers") || strings.Contains(fmt.Sprint(err), "unreachable") {
			t.Errorf("the listing failed with %v", err)
		}
		return url, "a majority of the members with data"
	},
}

func TestDoctorExplainsMissingPeers(t *testing.T) {
	stores.CheckCovered(t, slices.Collect(maps.Keys(withoutPeers)), map[string]string{"sqlite": "it has no peers", "s3": "the API does not show its servers"})
	for name, start := range withoutPeers {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			url, want := start(t)
			time.Sleep(5 * time.Second) // until the server has noticed
			findings, err := open(t, url, &holdfast.Options{NoPing: true}).Diagnose(t.Context())
			critical := slices.DeleteFunc(slices.Clone(findings), func(f holdfast.Finding) bool { return f.Severity != holdfast.Critical })
			if !strings.Contains(fmt.Sprint(critical, err), want) {
				t.Errorf("got %v, %v; want %q", findings, err, want)
			}
		})
	}
}
