//go:build soak && unix

package clients

import (
	"bufio"
	"database/sql"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
)

// A fencer is a program in one language that locks, fences and runs statements for a test, so that
// a scenario is written once. Each TCP connection to it is a session with its own database connection.
//
// A request is a line with an SQL statement, with "adopt HANDLE", or with lock, write-lock, read-lock,
// unlock, detach or fence and a lock's name. The reply is "ok VALUE" or "error TEXT".
type fencer struct{ addr string }

var fencerLanguages = []string{"go", "python", "node"}

// A fencerBuild is a source tree with its Go fencer.
type fencerBuild struct{ tree, program string }

// fencersOf returns a function that builds the fencers of a source tree.
func fencersOf(tree func(testing.TB) string) func(testing.TB) fencerBuild {
	return servertest.Once(func(tb testing.TB) fencerBuild {
		b := fencerBuild{tree(tb), servertest.Dir(tb) + "/fencer"}
		build := exec.Command("go", "-C", b.tree, "build", "-o", b.program, root+"/test/clients/testdata/fence/fencer/main.go")
		if out, err := build.CombinedOutput(); err != nil {
			tb.Fatalf("%v\n%s", err, out)
		}
		return b
	})
}

var (
	currentFencers  = fencersOf(func(testing.TB) string { return root })
	releasedFencers = fencersOf(releasedTree)
)

func (s *site) startFencer(language string, b fencerBuild) (f fencer) {
	program := map[string]string{"go": b.program, "python": "python3 fencer.py", "node": "node fencer.mjs"}[language]
	cmd := s.command("exec " + program)
	cmd.Env = append(cmd.Environ(), "ROOT="+b.tree, "PYTHONPATH="+b.tree+"/clients/python/src")
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	servertest.Check(s, err)
	servertest.Check(s, cmd.Start())
	s.Cleanup(func() { _ = cmd.Wait() })
	_, err = fmt.Fscanln(out, &f.addr)
	servertest.Check(s, err)
	return f
}

type fencerSession struct {
	net.Conn
	replies *bufio.Reader
}

func (f fencer) connect(t *testing.T) fencerSession {
	conn, err := net.Dial("tcp", f.addr)
	servertest.Check(t, err)
	t.Cleanup(func() { conn.Close() })
	return fencerSession{conn, bufio.NewReader(conn)}
}

// do sends requests until one fails, and returns the last value. A "?" stands for the value before.
func (s fencerSession) do(requests ...string) (value string, err error) {
	for _, request := range requests {
		_ = s.SetDeadline(time.Now().Add(testutil.Timeout))
		fmt.Fprintln(s, strings.ReplaceAll(request, "?", value))
		reply, err := s.replies.ReadString('\n')
		if err != nil {
			return "", fmt.Errorf("%s: %w", request, err)
		}
		status, text, _ := strings.Cut(strings.TrimSpace(reply), " ")
		if status != "ok" {
			return "", fmt.Errorf("%s: %s", request, text)
		}
		value = text
	}
	return value, nil
}

func (s fencerSession) must(t *testing.T, requests ...string) string {
	t.Helper()
	value, err := s.do(requests...)
	servertest.Check(t, err)
	return value
}

// mariaDBVariants has the servers with settings that Oracle's MySQL lacks.
var mariaDBVariants = map[string]func(testing.TB) *mysqltest.Server{
	// Snapshot isolation is the default in recent versions of MariaDB.
	"snapshot-isolation": servertest.Once(func(tb testing.TB) *mysqltest.Server {
		return mysqltest.Start(tb, mysqltest.Options{Binlog: true, Settings: []string{"innodb-snapshot-isolation=ON"}})
	}),
	"galera": servertest.Once(func(tb testing.TB) *mysqltest.Server {
		return mysqltest.StartGalera(tb, mysqltest.Options{})
	}),
	"galera-binlog": servertest.Once(func(tb testing.TB) *mysqltest.Server {
		return mysqltest.StartGalera(tb, mysqltest.Options{Binlog: true})
	}),
}

var (
	mysqlShopServers = []string{"mysql", "snapshot-isolation", "galera", "galera-binlog"}
	shopServers      = append([]string{"postgres"}, mysqlShopServers...)
)

// newShop returns a site whose database has the fence's table and those of the scenarios.
func newShop(t *testing.T, server string) (*site, *sql.DB) {
	dialect := fence.MySQL
	if server == "postgres" {
		dialect = fence.Postgres
	}
	s, db := newFenceSite(t, dialect)
	if variant, ok := mariaDBVariants[server]; ok {
		if !mysqltest.Shared(t).MariaDB() {
			t.Skip("not applicable: MySQL has no such setting")
		}
		url := variant(t).URL(t)
		s.env = append(s.env, "DATABASE_URL="+url)
		db = mysqltest.Open(t, url)
	}
	_, err := fence.NewSQL(t.Context(), db, dialect, nil)
	servertest.Check(t, err)
	execAll(t, db, "CREATE TABLE seat (no INTEGER)", "CREATE TABLE note (n INTEGER)",
		"CREATE TABLE counter (name VARCHAR(9) PRIMARY KEY, n INTEGER)",
		"INSERT INTO counter VALUES ('event', 0), ('stock', 0), ('till', 0)")
	return s, db
}

func execAll(t *testing.T, db *sql.DB, statements ...string) {
	t.Helper()
	for _, statement := range statements {
		_, err := db.Exec(statement)
		servertest.Check(t, err)
	}
}
