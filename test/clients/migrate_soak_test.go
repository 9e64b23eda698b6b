//go:build soak && unix

package clients

import (
	"fmt"
	"math"
	"regexp"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// newMigrationSite returns a site whose URL leaves the database to the pages.
func newMigrationSite(t *testing.T) *site {
	s := newPythonSite(t, "sqlite")
	s.url = "redis://" + redistest.Start(t, redistest.Spec{}).Addr()
	return s
}

func TestPortedProgramAndRedisPyExcludeEachOther(t *testing.T) {
	s := newMigrationSite(t)
	const page = "docs/migrate/from-redis-py.md"
	// The outer program's work is to run the other one, and to print how that ends.
	const charge = "import subprocess, sys\ndef charge(): sys.argv[1:] and subprocess.run([sys.executable, sys.argv[1]])"
	const cache = `import django.conf, django_redis.cache
django.conf.settings.configure()
def open_cache(location): return django_redis.cache.RedisCache(location, {})`
	prefix := regexp.MustCompile("&prefix=[^`]*").FindString(readText(t, root+"/"+page))
	for library, adapt := range map[string]*strings.Replacer{
		"redis-py":     strings.NewReplacer(),
		"django-redis": strings.NewReplacer("import redis", cache, "redis.Redis.from_url", "open_cache", "layout=string", "layout=string"+prefix),
	} {
		for i, block := range s.pythonExamples(page)[:2] {
			servertest.WriteFile(t, s.dir, []string{"old.py", "new.py"}[i], charge, strings.ReplaceAll(adapt.Replace(block), "=10", "=1"))
		}
		for programs, want := range map[string]string{"old.py new.py": "HeldError", "new.py old.py": "LockError"} {
			if out := s.run("python3 " + programs); !strings.Contains(out, want) {
				t.Errorf("%s, %s: want %s in:\n%s", library, programs, want, out)
			}
		}
	}
}

func TestPollerFromRedisPyKeepsItsPace(t *testing.T) {
	s := newMigrationSite(t)
	blocks := s.pythonExamples("docs/migrate/from-redis-py.md")
	const loop = `
import os, time
while not os.path.exists("stop"):
    %s
    open(f"ready-{os.getpid()}", "w").close()
    time.sleep(0.2)`
	const poll = `def poll(): os.path.exists("start") and print("ran")` + "\n"
	old, _, _ := strings.Cut(blocks[0], "\nwith ")
	moved, _, _ := strings.Cut(blocks[1], "\nwith ")
	s.comparePollers("python3", "py",
		old+poll+fmt.Sprintf(loop, `server.lock("poll", timeout=2).acquire(blocking=False) and poll()`),
		moved+poll+blocks[2]+fmt.Sprintf(loop, "poll_if_due(locks, poll)"))
}

func TestPollerFromNodeRedlockKeepsItsPace(t *testing.T) {
	s := newMigrationSite(t)
	s.linkNodePackages()
	blocks := s.nodeExamples("docs/migrate/from-node-redlock.md")
	const loop = `
		import { existsSync, writeFileSync } from "node:fs";
		import { setTimeout } from "node:timers/promises";
		const poll = () => existsSync("start") && console.log("ran");
		while (!existsSync("stop")) {
			await %s.catch((error) => { if (error.name !== %q) console.error(error); });
			writeFileSync("ready-" + process.pid, "");
			await setTimeout(200);
		}
		process.exit();`
	old, _, _ := strings.Cut(blocks[0], "\nawait ")
	moved, _, _ := strings.Cut(blocks[1], "\nawait ")
	s.comparePollers("node", "mjs",
		old+fmt.Sprintf(loop, `redlock.acquire(["poll"], 2000, { retryCount: 0 }).then(poll)`, "ExecutionError"),
		moved+blocks[2]+fmt.Sprintf(loop, "pollIfDue(locks, poll)", "HeldError"))
}

// comparePollers counts the runs of two processes in 40 s, before, during and after a migration.
// A program creates the file ready-PID after a try, prints "ran" for each run once the file start
// exists, and exits once the file stop exists.
func (s *site) comparePollers(interpreter, extension, oldProgram, movedProgram string) {
	stages := [][]string{{oldProgram, oldProgram}, {oldProgram, movedProgram}, {movedProgram, movedProgram}}
	var script strings.Builder
	for moved, programs := range stages {
		for i, program := range programs {
			file := fmt.Sprintf("poller%d%d.%s", moved, i, extension)
			servertest.WriteFile(s, s.dir, file, strings.ReplaceAll(program, `"poll"`, fmt.Sprintf(`"poll%d"`, moved)))
			fmt.Fprintf(&script, "%s %s >>runs%d &\n", interpreter, file, moved)
			script.WriteString("while [ ! -e ready-$! ] && kill -0 $!; do sleep 0.1; done\n")
		}
	}
	if out := s.run(script.String() + "touch start; sleep 40; touch stop; wait"); out != "" {
		s.Errorf("want no warning or error, got:\n%s", out)
	}
	runs := func(moved int) float64 {
		return float64(strings.Count(readText(s.T, fmt.Sprint(s.dir, "/runs", moved)), "ran"))
	}
	for moved := range stages {
		got, want := runs(moved), runs(0)
		s.Logf("%d moved processes: %v runs", moved, got)
		if got == 0 || math.Abs(got-want) > 0.15*want {
			s.Errorf("want %v runs, within 15%%", want)
		}
	}
}
