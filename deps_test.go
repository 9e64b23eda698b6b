package holdfast_test

import (
	"go/build"
	"os"
	"os/exec"
	"strings"
	"testing"
)

const module = "github.com/holdfast-go/holdfast"

// The root package links no other module and no store, on any operating system.
func TestImports(t *testing.T) {
	for _, goos := range []string{"linux", "darwin", "windows", "freebsd"} {
		ctx := build.Default
		ctx.GOOS = goos
		seen := map[string]bool{}
		checkImports(t, ctx, ".", seen)
		if !seen["driver"] || !seen["internal/clock"] {
			t.Errorf("%s: visited only %v", goos, seen)
		}
	}
}

// A program that imports one store or adapter links no other's library.
func TestStoresLinkOnlyTheirClient(t *testing.T) {
	clients := map[string][]string{
		"console":             nil,
		"fence":               nil,
		"holdfasttest":        nil,
		"monitor/otelmonitor": {"go.opentelemetry.io/"},
		"monitor/prommonitor": {"github.com/prometheus/"},
		"monitor/slogmonitor": nil,
		"scheduler/cronlock":  {"github.com/robfig/"},
		"store/kvstore":       nil,
		"store/memstore":      nil,
		"store/quorum":        nil,
		"store/etcdstore":     {"go.etcd.io/", "google.golang.org/grpc"},
		"store/k8sstore":      {"go.yaml.in/yaml/v3"},
		"store/mongostore":    {"go.mongodb.org/"},
		"store/mysqlstore":    {"github.com/go-sql-driver/"},
		"store/postgresstore": {"github.com/jackc/"},
		"store/redisstore":    {"github.com/redis/"},
		"store/s3store":       {"github.com/aws/"},
		"store/sqlitestore":   {"modernc.org/"},
		"store/zkstore":       {"github.com/go-zookeeper/"},
	}
	for pkg := range clients {
		deps, err := exec.CommandContext(t.Context(), "go", "list", "-deps", "./"+pkg).CombinedOutput()
		if err != nil {
			t.Fatalf("go list: %v\n%s", err, deps)
		}
		for _, large := range []string{"k8s.io/", "github.com/aws/aws-sdk-go-v2/service/s3"} {
			if strings.Contains(string(deps), "\n"+large) {
				t.Errorf("%s links %s, which the stores avoid for its size", pkg, large)
			}
		}
		for owner, prefixes := range clients {
			for _, prefix := range prefixes {
				if got, want := strings.Contains(string(deps), "\n"+prefix), owner == pkg; got != want {
					t.Errorf("%s links %s: %v, want %v", pkg, prefix, got, want)
				}
			}
		}
	}
}

// Go applies this requirement to every program that imports the etcd store.
func TestEtcdClientKeepsItsMinorVersion(t *testing.T) {
	mod, err := os.ReadFile("store/etcdstore/go.mod")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"api", "client", "client/pkg"} {
		if want := "go.etcd.io/etcd/" + name + "/v3 v3.6."; !strings.Contains(string(mod), want) {
			t.Errorf("go.mod lacks %sx; a later minor version breaks other programs, as CONTRIBUTING.md explains", want)
		}
	}
}

func checkImports(t *testing.T, ctx build.Context, dir string, seen map[string]bool) {
	if seen[dir] {
		return
	}
	seen[dir] = true
	pkg, err := ctx.ImportDir(dir, 0)
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range pkg.Imports {
		first, _, _ := strings.Cut(path, "/")
		switch sub := strings.TrimPrefix(path, module+"/"); {
		case !strings.Contains(first, "."): // the standard library
		case dir != "driver" && (sub == "driver" || strings.HasPrefix(sub, "internal/")):
			checkImports(t, ctx, sub, seen)
		default:
			t.Errorf("%s: package %s imports %s", ctx.GOOS, dir, path)
		}
	}
}
