package interop

import (
	"cmp"
	"context"
	"crypto/rand"
	"database/sql"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	_ "github.com/jackc/pgx/v5/stdlib"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

// fencePair is a test fixture for a number in a database, which Go and Java guard with one
// fence. Java's is the code of docs/migrate/java-fence.md.
type fencePair struct {
	pair
	url   string // the database's
	db    *sql.DB
	guard *fence.SQL
}

// fencePageBlocks returns the page's code blocks of a language.
func fencePageBlocks(tb testing.TB, language string, want int) (blocks []string) {
	tb.Helper()
	page, err := os.ReadFile("../docs/migrate/java-fence.md")
	if err != nil {
		tb.Fatal(err)
	}
	for _, m := range regexp.MustCompile("(?s)```"+language+"\n(.*?)```").FindAllSubmatch(page, -1) {
		blocks = append(blocks, string(m[1]))
	}
	if len(blocks) != want {
		tb.Fatalf("the page has %d blocks of %s, want %d", len(blocks), language, want)
	}
	return blocks
}

// pageClasses holds the page's class and its call.
const pageClasses = `package fence;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.redisson.api.*;
import org.redisson.client.RedisException;
import org.redisson.client.codec.StringCodec;
import org.springframework.dao.*;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Component;
import org.springframework.transaction.support.*;

%s

final class Page {
    static void sell(Fence fence, Shop shop, String name) throws InterruptedException {
        %s
    }
}
`

// fenceDriver compiles drivers/java/src/fence with the page's code and a module's Redisson.
func fenceDriver(module string, dialect fence.Dialect) build {
	return func(tb testing.TB) ([]string, string) {
		tb.Helper()
		blocks, dir := fencePageBlocks(tb, "java", 4), tb.TempDir()
		recordToken := map[fence.Dialect]string{fence.Postgres: blocks[2], fence.MySQL: blocks[3]}[dialect]
		class := strings.Replace(blocks[1], "// Add recordToken here.", recordToken, 1)
		page := filepath.Join(dir, "Fence.java")
		if err := os.WriteFile(page, fmt.Appendf(nil, pageClasses, class, blocks[0]), 0o644); err != nil {
			tb.Fatal(err)
		}
		classPath := strings.Join([]string{dir, javaClassPath(tb, module), javaClassPath(tb, "jdbc")}, string(filepath.ListSeparator))
		const src = "drivers/java/src/fence/"
		if err := execute("", []string{"javac", "-J-XX:TieredStopAtLevel=1", "-cp", classPath, "-d", dir, page, src + "Driver.java", src + "Shop.java"}); err != nil {
			tb.Fatal(err)
		}
		return javaCommand(classPath, "fence"), ""
	}
}

// eachFence runs a test on both databases, with both versions of Redisson.
func eachFence(t *testing.T, f func(p fencePair)) {
	eachFenceOn(t, func(t *testing.T) *redistest.Server { return redistest.Shared(t) }, f)
}

func eachFenceOn(t *testing.T, redis func(*testing.T) *redistest.Server, f func(p fencePair)) {
	for _, module := range []string{"redisson4", "redisson3"} {
		for _, dialect := range []fence.Dialect{fence.Postgres, fence.MySQL} {
			t.Run(module+"/"+string(dialect), func(t *testing.T) {
				server := redis(t)
				p := newFencePair(t, module, dialect, server.Addr())
				p.redis = server
				f(p)
			})
		}
	}
}

// newFencePair starts Java on the Redis server or cluster at addr, and on a new database.
// The variants are those of drivers/java/src/fence/Driver.java.
func newFencePair(t *testing.T, module string, dialect fence.Dialect, addr string, variant ...string) fencePair {
	t.Helper()
	name := "Zoë's 锁 " + rand.Text()
	p := fencePair{pair: pair{T: t, redis: redistest.Shared(t), name: name, key: name}}
	var jdbc string
	if dialect == fence.Postgres {
		p.url = pgtest.Shared(t).DatabaseURL(t) // A guard refuses a table that another schema has too.
		db, err := sql.Open("pgx", p.url)
		p.must(err)
		t.Cleanup(func() { db.Close() })
		p.db, jdbc = db, p.jdbcURL("postgresql", "")
	} else {
		server := mysqltest.Shared(t)
		p.url = server.URL(t)
		p.db = mysqltest.Open(t, p.url)
		// The name must reach Go's row even through a character set that lacks its letters.
		jdbc = p.jdbcURL("mysql", "&characterEncoding=ISO-8859-1")
		if server.MariaDB() {
			jdbc = p.jdbcURL("mariadb", "&sslMode=disable") // The driver requires TLS by default.
		}
	}
	var err error
	p.guard, err = fence.NewSQL(t.Context(), p.db, dialect, nil)
	p.must(err)
	p.exec("CREATE TABLE data AS SELECT 1 AS id, 0 AS n")
	p.peer = &Peer{Name: "Redisson", Build: fenceDriver(module, dialect), Args: append([]string{strconv.Itoa(endless), jdbc}, variant...), Hash: true}
	p.d = p.peer.Start(t, addr)
	return p
}

func (p fencePair) jdbcURL(scheme, parameters string) string {
	u, err := url.Parse(p.url)
	p.must(err)
	password, _ := u.User.Password()
	login := url.Values{"user": {u.User.Username()}, "password": {password}}
	return "jdbc:" + scheme + "://" + u.Host + u.Path + "?" + login.Encode() + parameters
}

// named returns a copy of p for another lock.
func (p fencePair) named(name string) fencePair {
	p.name, p.key = name, name
	return p
}

func (p fencePair) must(err error) {
	p.Helper()
	if err != nil {
		p.Fatal(err)
	}
}

func (p fencePair) exec(statement string) {
	p.Helper()
	_, err := p.db.Exec(statement)
	p.must(err)
}

func (p fencePair) wantNumber(want int) {
	p.Helper()
	var n int
	p.must(p.db.QueryRow("SELECT n FROM data").Scan(&n))
	if n != want {
		p.Fatalf("the number is %d, want %d", n, want)
	}
}

// wantStale checks that either language's error reports a stale token.
func (p fencePair) wantStale(who string, err error) {
	p.Helper()
	if err == nil || !strings.Contains(err.Error(), "stale fencing token") {
		p.Fatalf("%s: got %v, want a stale token", who, err)
	}
}

// java runs an operation on the thread that has Java's transaction.
func (p fencePair) java(op string, argument any) Reply {
	p.Helper()
	return p.d.Call(Request{Op: op, Kind: "sql", Name: p.name, Key: fmt.Sprint(argument)})
}

// javaPays runs the page's example, which adds 1 to the number under the lock.
func (p fencePair) javaPays(thread string) error {
	return p.d.Call(Request{Op: "pay", Kind: "sql", Thread: thread, Name: p.name}).Err()
}

// javaCommits commits a transaction of Java that has only a fence.
func (p fencePair) javaCommits(token int64) error {
	p.Helper()
	p.must(p.java("begin", "").Err())
	err := p.java("fence", token).Err()
	return cmp.Or(err, p.java("commit", "").Err())
}

// goPays is like javaPays.
func (p fencePair) goPays(locks *holdfast.Client) error {
	return locks.Do(p.Context(), p.name, func(_ context.Context, lease *holdfast.Lease) error { return p.goAdds(lease) })
}

// goAdds adds 1 to the number, behind the fence.
func (p fencePair) goAdds(lease fence.Lease) error {
	return p.guard.Do(p.Context(), lease, func(tx *sql.Tx) error {
		var n int
		if err := tx.QueryRow("SELECT n FROM data").Scan(&n); err != nil {
			return err
		}
		_, err := tx.Exec("UPDATE data SET n = " + strconv.Itoa(n+1))
		return err
	})
}

// payTogether has two threads in each language pay n times each, and calls meanwhile.
func (p fencePair) payTogether(locks *holdfast.Client, n int, meanwhile func()) {
	payers := []func() error{
		func() error { return p.javaPays("first") },
		func() error { return p.javaPays("second") },
		func() error { return p.goPays(locks) },
		func() error { return p.goPays(locks) },
	}
	done := make(chan error, len(payers))
	for _, pay := range payers {
		go func() {
			var err error
			for i := 0; i < n && err == nil; i++ {
				err = pay()
			}
			done <- err
		}()
	}
	meanwhile()
	for range payers {
		if err := <-done; err != nil {
			p.Error(err)
		}
	}
}
