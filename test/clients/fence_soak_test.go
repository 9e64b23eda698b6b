//go:build soak && unix

package clients

import (
	"database/sql"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"syscall"
	"testing"

	_ "github.com/jackc/pgx/v5/stdlib"

	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

// fenceLibraries installs the database libraries, and returns their folder.
var fenceLibraries = servertest.Once(func(tb testing.TB) string {
	dir := root + "/build/fence"
	if out, err := exec.Command(root+"/test/clients/testdata/fence/install.sh", dir).CombinedOutput(); err != nil {
		tb.Fatalf("%v\n%s", err, out)
	}
	return dir
})

// newFenceSite returns a site with the libraries and the programs of testdata/fence, and with an
// empty database in DATABASE_URL. Its tokens exceed 2^53. For SQLite, the second result is nil.
func newFenceSite(t *testing.T, dialect fence.Dialect) (*site, *sql.DB) {
	s := newSite(t, "redis")
	if strings.Contains(s.url, "?") {
		s.url += "&epoch=255"
	} else {
		s.url += "?epoch=255"
	}
	var db *sql.DB
	url := "sqlite:///shop.db"
	switch dialect {
	case fence.Postgres:
		url = pgtest.Shared(t).DatabaseURL(t)
		var err error
		db, err = sql.Open("pgx", url)
		servertest.Check(t, err)
		t.Cleanup(func() { db.Close() })
	case fence.MySQL:
		url = mysqltest.Shared(t).URL(t)
		db = mysqltest.Open(t, url)
	}
	s.env = append(s.env, "HOLDFAST_STORE="+s.url, "DATABASE_URL="+url, "LIBRARIES="+fenceLibraries(t),
		"PATH="+fenceLibraries(t)+"/venv/bin:"+binDir(t)+":"+os.Getenv("PATH"))
	s.run(`cp "$ROOT"/test/clients/testdata/fence/*.py "$ROOT"/test/clients/testdata/fence/*.mjs .
		mkdir node_modules
		ln -s "$LIBRARIES"/node_modules/* node_modules
		ln -s "$ROOT/clients/node" node_modules/holdfast
		ln -s "$LIBRARIES/prisma" .`)
	return s, db
}

func TestPausedHolderCommitsNothingThroughItsLibrary(t *testing.T) {
	t.Parallel()
	const python, node = "python3 paused.py ", "node paused.mjs "
	for dialect, programs := range map[fence.Dialect][]string{
		fence.Postgres: {
			python + "SQLAlchemy", python + "AsyncSQLAlchemy", python + "asyncpg", python + "AsyncPsycopg",
			node + "Prisma", node + "Prisma8", node + "Drizzle", node + "Knex",
			node + "Kysely", node + "TypeORM", node + "Sequelize", node + "postgres.js",
		},
		fence.MySQL: {python + "SQLAlchemy", python + "AsyncSQLAlchemy", node + "Knex"},
	} {
		for _, program := range programs {
			t.Run(string(dialect)+"/"+strings.Fields(program)[2], func(t *testing.T) { overtakePausedHolder(t, dialect, program) })
		}
	}
}

func overtakePausedHolder(t *testing.T, dialect fence.Dialect, program string) {
	s, db := newFenceSite(t, dialect)
	_, err := db.Exec("CREATE TABLE item AS SELECT 'nobody' AS writer")
	servertest.Check(t, err)
	guard, err := fence.NewSQL(t.Context(), db, dialect, nil)
	servertest.Check(t, err)

	var output strings.Builder
	holder := s.command("exec " + program)
	holder.Stdout, holder.Stderr = &output, &output
	servertest.Check(t, holder.Start())
	s.awaitFile("started")
	lease, err := s.client().Mutex("k", nil).Lock(t.Context()) // This waits until the holder has stopped.
	servertest.Check(t, err)
	defer lease.Unlock()
	servertest.Check(t, guard.Do(t.Context(), lease, func(tx *sql.Tx) error {
		_, err := tx.Exec("UPDATE item SET writer = 'go'")
		return err
	}))
	servertest.Check(t, holder.Process.Signal(syscall.SIGCONT))
	if err := holder.Wait(); err != nil || !strings.Contains(output.String(), "caught StaleError") {
		t.Errorf("got %v, and want a caught StaleError in:\n%s", err, &output)
	}
	var writer string
	servertest.Check(t, db.QueryRow("SELECT writer FROM item").Scan(&writer))
	if writer != "go" {
		t.Errorf("the last writer is %s", writer)
	}
}

func TestEachLibraryFences(t *testing.T) {
	t.Parallel()
	for _, dialect := range []fence.Dialect{fence.Postgres, fence.MySQL, fence.SQLite} {
		t.Run("python/"+string(dialect), func(t *testing.T) {
			s, _ := newFenceSite(t, dialect)
			s.run("python3 check_libraries.py")
		})
		t.Run("old-sqlalchemy/"+string(dialect), func(t *testing.T) {
			s, _ := newFenceSite(t, dialect)
			s.run(`PYTHONPATH="$LIBRARIES/old:$PYTHONPATH" python3 check_old_sqlalchemy.py`)
		})
		if dialect != fence.SQLite {
			t.Run("node/"+string(dialect), func(t *testing.T) {
				s, _ := newFenceSite(t, dialect)
				s.run("node check_libraries.mjs")
			})
		}
	}
}

func TestClientsSchemaClosesTheTableToAnonymousRoles(t *testing.T) {
	s, _ := newFenceSite(t, fence.SQLite)
	server := pgtest.Start(t, pgtest.Options{}) // Roles belong to the whole server.
	server.Exec(t, "CREATE ROLE anon; CREATE ROLE authenticated; ALTER DEFAULT PRIVILEGES GRANT ALL ON TABLES TO PUBLIC, anon, authenticated")
	s.env = append(s.env, "DATABASE_URL="+server.AdminURL())
	s.run("python3 create_tables.py; node create_tables.mjs")
	const query = `SELECT string_agg(tablename, ' ' ORDER BY tablename) FROM pg_tables WHERE schemaname = 'public'
		AND NOT has_table_privilege('anon', schemaname || '.' || tablename, 'SELECT, INSERT, UPDATE, DELETE, TRUNCATE')
		AND NOT has_table_privilege('authenticated', schemaname || '.' || tablename, 'SELECT, INSERT, UPDATE, DELETE, TRUNCATE')`
	if got, want := pgtest.Exec(t, server.AdminURL(), query), "asyncpg django pg psycopg sqlalchemy"; got != want {
		t.Errorf("the closed tables are %q, want %q", got, want)
	}
}

func TestRepeatedFenceThroughANodeLibrarySendsThreeStatements(t *testing.T) {
	s, _ := newFenceSite(t, fence.SQLite)
	server := pgtest.Start(t, pgtest.Options{Settings: []string{"shared_preload_libraries=pg_stat_statements"}})
	s.env = append(s.env, "DATABASE_URL="+server.AdminURL())
	s.run("node count_statements.mjs")
}

func TestExamplesOfTheClientsFencingGuideRun(t *testing.T) {
	s, db := newFenceSite(t, fence.Postgres)
	guide, err := os.ReadFile(root + "/docs/guides/fencing-clients.md")
	servertest.Check(t, err)
	python, js := fencedBlocks(string(guide), "python"), fencedBlocks(string(guide), "js")
	s.run("mkdir -p shop/migrations; touch shop/__init__.py shop/migrations/__init__.py")
	servertest.WriteFile(t, s.dir, "example.py", python[0])
	servertest.WriteFile(t, s.dir, "shop/migrations/0001_fence.py", python[1])
	servertest.WriteFile(t, s.dir, "shop/views.py", python[2])
	servertest.WriteFile(t, s.dir, "prisma.mjs", js[0], `import { PrismaPg } from "@prisma/adapter-pg";
		import { PrismaClient } from "./prisma/postgresql/client/index.js";
		const prisma = new PrismaClient({ adapter: new PrismaPg(process.env.DATABASE_URL) });
		await addFee(prisma, 42);
		await prisma.$disconnect();`)
	servertest.WriteFile(t, s.dir, "prisma8.mjs", js[1], `import { withLock } from "holdfast";
		import { prisma8Client } from "./libraries.mjs";
		const db = await prisma8Client();
		await withLock("lock:invoice:42", (lease) => addFee(db, lease, 42)).catch((error) => console.log("invoice", error));
		await db.close();`)
	servertest.WriteFile(t, s.dir, "pg.mjs", js[2], `import { withLock } from "holdfast";
		import pg from "pg";
		const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
		await withLock("lock:invoice:42", (lease) => markPaid(pool, lease, 42)).catch((error) => console.log("invoice", error.name));
		await pool.end();`)
	_, err = db.Exec("CREATE TABLE invoices AS SELECT 42 AS id, 0 AS amount")
	servertest.Check(t, err)

	step := func(program, wantOutput string, wantAmount int) {
		t.Helper()
		out, amount := s.run(program), 0
		servertest.Check(t, db.QueryRow("SELECT amount FROM invoices").Scan(&amount))
		if amount != wantAmount || !strings.Contains(out, wantOutput) {
			t.Errorf("%s: got the amount %d, and want %d and %q in:\n%s", program, amount, wantAmount, wantOutput, out)
		}
	}
	step("python3 guide_django.py", "", 5)
	step("node pg.mjs", "", 0)
	step("python3 guide_sqlalchemy.py", "", 105) // That program adds 100 behind the session's cache.
	step("node prisma.mjs", "", 110)
	step("node prisma8.mjs", "", 115)
	_, err = db.Exec("UPDATE holdfast_fence SET token = token + 1e12")
	servertest.Check(t, err)
	step("python3 guide_django.py", "try again", 115)
	step("node pg.mjs", "StaleError", 115)
	step("node prisma8.mjs", "StaleError", 115)
	step("python3 guide_sqlalchemy.py", "try again: stale", 215)
	step("node prisma.mjs", "try again: stale", 215)

	tested := s.run("cat libraries.mjs") + js[2]
	_, node, _ := strings.Cut(string(guide), "\n## Node\n")
	lines := regexp.MustCompile("`(lease\\.fence\\(.*)` \\|").FindAllStringSubmatch(node, -1)
	if len(lines) != 10 {
		t.Errorf("the guide has %d lines for Node's libraries, want 10", len(lines))
	}
	for _, line := range lines {
		if !strings.Contains(tested, line[1]) {
			t.Errorf("libraries.mjs does not test %s", line[1])
		}
	}
}
