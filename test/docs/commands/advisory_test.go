//go:build unix

package commands

import (
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

func TestOnlyAdjacentStepsFromAnAdvisoryLockExcludeEachOther(t *testing.T) {
	t.Parallel()
	p, url := openPage(t, "migrate/from-advisory-locks.md"), pgtest.Shared(t).DatabaseURL(t)
	p.setenv("HOLDFAST_STORE", url)
	p.setenv("DATABASE_URL", url)
	p.tools("psql")
	p.file("export.sql", `\! ./look.sh`)
	p.program("./look.sh", `psql "$DATABASE_URL" -Atc "SELECT 'advisory' WHERE NOT pg_try_advisory_xact_lock(42)" >held
		HOLDFAST_HELD= holdfast run --no-wait export -- true
		[ $? != 75 ] || echo holdfast >>held`)
	for step, want := range []string{"advisory\n", "advisory\nholdfast\n", "holdfast\n"} {
		p.sh(strings.TrimSpace(p.blocks("sh")[step]))
		p.wantOutput("cat held", want)
		pgtest.Exec(t, url, "SELECT pg_advisory_xact_lock(42)") // The server ends a session after psql has exited.
	}
}
