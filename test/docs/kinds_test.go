//go:build linux || darwin || freebsd

package docs

import (
	"context"
	"errors"
	"flag"
	"net"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	_ "github.com/holdfast-go/holdfast/store/etcdstore"
	_ "github.com/holdfast-go/holdfast/store/k8sstore"
	_ "github.com/holdfast-go/holdfast/store/memstore"
	_ "github.com/holdfast-go/holdfast/store/mongostore"
	_ "github.com/holdfast-go/holdfast/store/mysqlstore"
	_ "github.com/holdfast-go/holdfast/store/postgresstore"
	_ "github.com/holdfast-go/holdfast/store/redisstore"
	_ "github.com/holdfast-go/holdfast/store/s3store"
	_ "github.com/holdfast-go/holdfast/store/sqlitestore"
	_ "github.com/holdfast-go/holdfast/store/zkstore"
)

var update = flag.Bool("update", false, "rewrite the table of kinds in kinds.md")

// kinds are the columns of the table. Each uses its kind with a context that is done.
var kinds = []struct {
	title string
	use   func(context.Context, *holdfast.Client) error
}{
	{"`Mutex`, [`Multi`](#several-locks-together)", func(ctx context.Context, c *holdfast.Client) error {
		return errors.Join(c.Mutex("k", nil).TryDo(ctx, nil), c.Multi([]string{"j", "k"}, nil).TryDo(ctx, nil))
	}},
	{"`Fair`", func(ctx context.Context, c *holdfast.Client) error {
		return c.Mutex("k", &holdfast.MutexOptions{Fair: true}).TryDo(ctx, nil)
	}},
	{"[`RWMutex`](#read-write-locks)", func(ctx context.Context, c *holdfast.Client) error { return c.RWMutex("k", nil).TryRDo(ctx, nil) }},
	{"[`Semaphore`](#semaphores)", func(ctx context.Context, c *holdfast.Client) error {
		return c.Semaphore("k", 1, nil).TryDo(ctx, 1, nil)
	}},
	{"[`Election`](#elections)", func(ctx context.Context, c *holdfast.Client) error { return c.Election("k", nil).TryDo(ctx, "", nil) }},
	{"[`Once`](jobs.md)", func(ctx context.Context, c *holdfast.Client) error { return c.Once("k", time.Hour, nil).Reset(ctx) }},
	{"[`Latch`](#latches)", func(ctx context.Context, c *holdfast.Client) error { return c.Latch("k", nil).Wait(ctx) }},
	{"[`Detach`](#hand-a-lock-to-another-process)", func(ctx context.Context, c *holdfast.Client) error {
		if !admin.Of(c).CanDetach() {
			return holdfast.ErrInvalid
		}
		return ctx.Err()
	}},
}

func TestTableOfKinds(t *testing.T) {
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	t.Setenv("AWS_CONFIG_FILE", os.DevNull)
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", os.DevNull)
	t.Setenv("AWS_PROFILE", "")
	table := "| Stores |"
	for _, k := range kinds {
		table += " " + k.title + " |"
	}
	table += "\n|" + strings.Repeat(" --- |", 1+len(kinds)) + "\n"
	a, b, c := silentAddr(t), silentAddr(t), silentAddr(t)
	var rows []string
	stores := map[string][]string{} // by row, because those with the same kinds share one
	for _, s := range [][2]string{
		{"Memory", "memory:"},
		{"SQLite", "sqlite:" + t.TempDir()},
		{"Redis", "redis://" + a},
		{"Redis Sentinel", "redis+sentinel://" + a + "/main"},
		{"Redis Cluster", "redis+cluster://" + a},
		{"Redis with `layout=string`", "redis://" + a + "?layout=string"},
		{"Redlock", "redlock://" + a + "," + b + "," + c},
		{"PostgreSQL", "postgres://user@" + a + "/db"},
		{"MySQL", "mysql://user@" + a + "/db"},
		{"ZooKeeper", "zookeeper://" + a + "/locks"},
		{"etcd", "etcd://" + a},
		{"Kubernetes", "kubernetes://locks?kubeconfig=" + kubeconfig(t, a)},
		{"S3", "s3://key:secret@bucket?region=us-east-1&endpoint=http://" + a},
		{"MongoDB", "mongodb://" + a + "/db"},
	} {
		row := strings.Join(supportedKinds(t, s[1]), " | ")
		if stores[row] == nil {
			rows = append(rows, row)
		}
		stores[row] = append(stores[row], s[0])
	}
	for _, row := range rows {
		table += "| " + strings.Join(stores[row], ", ") + " | " + row + " |\n"
	}
	page := read(t, "docs/guides/kinds.md")
	want := regexp.MustCompile(`(?s)(<!-- kinds: .*?-->).*(<!-- end of kinds -->)`).ReplaceAllString(page, "$1\n\n"+table+"\n$2")
	if *update {
		if err := os.WriteFile("../../docs/guides/kinds.md", []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if page != want {
		t.Errorf("run go test ./test/docs -update; the table in kinds.md should be\n%s", table)
	}
}

// supportedKinds returns a cell for each kind. A client checks the store's profile before
// it checks the context, so no server is needed.
func supportedKinds(t *testing.T, url string) (cells []string) {
	client, err := holdfast.Open(t.Context(), url, &holdfast.Options{NoPing: true})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	defer client.Close(ctx)
	for _, k := range kinds {
		switch err := k.use(ctx, client); {
		case errors.Is(err, holdfast.ErrInvalid):
			cells = append(cells, "No")
		case errors.Is(err, context.Canceled):
			cells = append(cells, "Yes")
		default:
			t.Fatalf("%s, %s: %v", url, k.title, err)
		}
	}
	return cells
}

// silentAddr returns the address of a listener that never replies.
func silentAddr(t *testing.T) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	return l.Addr().String()
}

func kubeconfig(t *testing.T, addr string) string {
	name := t.TempDir() + "/config"
	text := `{current-context: a, contexts: [{name: a, context: {cluster: a}}], clusters: [{name: a, cluster: {server: "http://` + addr + `"}}]}`
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}
