//go:build soak

package modules

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

// versions returns the version of each module that the program links.
func (m module) versions() map[string]string {
	versions := map[string]string{}
	for line := range strings.Lines(m.run("go", "list", "-deps", "-f", "{{with .Module}}{{.Path}}@{{.Version}}{{end}}")) {
		if path, version, ok := strings.Cut(strings.TrimSpace(line), "@"); ok {
			versions[path] = version
		}
	}
	return versions
}

func TestAStoreRaisesNoOtherStoresClient(t *testing.T) {
	const always = `^golang.org/x/|/go-redis/|/xxhash/|^go.uber.org/atomic$` // The last two are for go-redis.
	source, err := os.ReadFile("testdata/main.go")
	servertest.Check(t, err)
	for _, c := range []struct{ store, url, mayRise string }{
		{"redisstore", redistest.Shared(t).URL(), always},
		{"postgresstore", pgtest.Shared(t).URL(t), always + "|^github.com/jackc/"},
	} {
		t.Run(c.store, func(t *testing.T) {
			m := newModule(t, "oldclients", "google.golang.org/grpc@v1.59.0", "github.com/jackc/pgx/v5@v5.5.5", "go.etcd.io/etcd/client/v3@v3.5.21",
				"github.com/aws/aws-sdk-go-v2/config@v1.18.45", "github.com/aws/aws-sdk-go-v2/service/s3@v1.40.2", "github.com/redis/go-redis/v9@v9.5.1")
			before := m.versions()
			servertest.WriteFile(t, m.dir, "main.go", strings.NewReplacer("redisstore", c.store, "redis://localhost:6379", c.url).Replace(string(source)))
			m.add("fence", "console")
			for path, version := range m.versions() {
				if old, ok := before[path]; ok && old != version {
					t.Logf("%s rose from %s to %s", path, old, version)
					if !regexp.MustCompile(c.mayRise).MatchString(path) {
						t.Errorf("%s must keep its version", path)
					}
				}
			}
			m.run("go", "mod", "tidy", "-diff")
			m.run("go", "list", "-m", "all")
			m.run("go", "mod", "vendor")
			m.add("fence", "console", "monitor/slogmonitor") // must update the vendor folder
			m.wantOutput("fencing token: ")
		})
	}
}
