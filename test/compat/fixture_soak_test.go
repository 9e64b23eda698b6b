//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

var write = flag.Bool("write", false, "write the latest release's fixtures to testdata")

// TestWriteFixtures writes fixtures with the latest release's code and checks them.
// They are kept only with -write.
func TestWriteFixtures(t *testing.T) {
	v, dir := latest, t.TempDir()
	bin, fencer, agent := v.command(t), v.program(t, "./test/compat/fencer"), v.program(t, "./test/compat/agent")
	t.Run("write", func(t *testing.T) {
		t.Run("stream", func(t *testing.T) { writeStream(t, cli{bin, sqliteKind.start(t).url}, dir) })
		t.Run(lossesKind.name, func(t *testing.T) { writeLosses(t, bin, agent, dir) })
		t.Run(repairedKind.name, func(t *testing.T) { writeRepair(t, bin, dir) })
		for _, kind := range kindsOf(v) {
			t.Run(kind.name, func(t *testing.T) {
				besideFewFleets(t) // A stopping replica has only 2 s to put that on record.
				s := kind.start(t)
				f := fixture{version: v, path: filepath.Join(dir, kind.name), Tokens: map[string]int64{}}
				(&fixtureWriter{t, kind, s, cli{bin, s.url}, f, map[string]int{}}).write(fencer, agent)
			})
		}
	})
	if t.Failed() {
		return
	}
	if t.Run("check", func(t *testing.T) { testFixtures(t, v, dir) }) && *write {
		// CopyFS does not overwrite, which protects existing fixtures.
		must(t, os.CopyFS(v.fixtures(), os.DirFS(dir)))
	}
}

// writeStream records the agent's replies to each operation, and to a line that it cannot read.
func writeStream(t *testing.T, c cli, dir string) {
	const period = `,"body":{"name":"period","kind":"once","every":86400,"ttl":3600}`
	s := c.agent(t).stream()
	var exchanges []exchange
	record := func(line string, status int) {
		reply := s.finish(line)
		checkFields(t, reply, fmt.Sprint("status=", status))
		exchanges = append(exchanges, exchange{line, reply})
	}
	for i, step := range []struct {
		status          int
		op, lease, rest string
	}{
		{200, "acquire", "a", `,"body":{"name":"job","ttl":3600}`},
		{200, "renew", "a", ""},
		{200, "acquire", "b", period + `,"within":["0123456789abcdef-a"]`},
		{204, "release", "b", `,"body":{"outcome":"succeeded"}`},
		{409, "acquire", "c", period},
		{200, "detach", "a", ""},
		{410, "renew", "a", ""},
		{409, "acquire", "d", `,"body":{"name":"job","wait":0}`},
		{200, "adopt", "e", `,"body":{"handle":"HANDLE"}`},
		{204, "release", "e", `,"body":{"no_handle":true}`},
		{200, "acquire", "f", `,"body":{"name":"leader","kind":"election","ttl":3600}`},
		{204, "stall", "f", ""},
		{410, "renew", "f", ""},
		{410, "release", "f", `,"body":{"no_progress":true}`},
	} {
		record(streamLine(i+1, step.op, step.lease, step.rest), step.status)
	}
	record("{", 400)
	writeJSON(t, filepath.Join(dir, streamFixture), exchanges)
}

// A fixtureWriter fills one store. The processes that it starts run until the test ends.
type fixtureWriter struct {
	*testing.T
	kind  storeKind
	store store
	cli   cli
	fixture
	holds map[string]int // the number that ls must list for each name and state
}

func (w *fixtureWriter) write(fencer, agent string) {
	// purgedName gets the lowest token, so the floor cannot stand in for another name's.
	w.cli.run(w.T, 0, "run", purgedName, "--", "true")
	w.store.raiseFloor(w.T)
	w.Tokens[purgedName] = w.store.base
	w.mutexes()
	w.leader()
	if w.kind.has(readWrite) {
		w.readersAndWriters()
	}
	if w.kind.has(semaphores) {
		w.permits()
	}
	if w.kind.has(records) {
		w.runsAndLatches()
		w.jobs()
		w.jobStates()
		w.replica()
		w.emptiedReplica()
		w.listCron()
	}
	w.agents(agent)
	if w.kind.has(handles) {
		w.detachedLocks()
	}
	if w.store.fence != (resource{}) {
		w.fenceTokens(fencer)
	}
	w.deadlock()
	w.list()
	if _, ok := w.store.format.(sqlFormat); ok {
		w.schema = readFile(w.T, w.cli.run(w.T, 0, "init --print").output) + w.schema
	}
	w.Written = time.Now().UTC()
	w.store.dump(w.T, &w.fixture)
	writeJSON(w.T, w.path+".json", w.fixture)
}

// seed gives a name a counter that is far above the floor and all earlier counters.
func (w *fixtureWriter) seed(name string) {
	if _, ok := w.Tokens[name]; !ok {
		seedCounter(w.T, w.cli, w.store, name, tokenBase+int64(len(w.Tokens))*1e9)
	}
}

// hold adds a hold that the fixture's test revokes.
func (w *fixtureWriter) hold(name string, flags ...string) *process {
	w.seed(name)
	p := w.cli.hold(w.T, name, flags...)
	w.Tokens[name] = p.token(w.T)
	w.holds[name+" held"]++
	return p
}

// finish runs a job to its end.
func (w *fixtureWriter) finish(name, flags, job string, code int) {
	w.seed(name)
	w.Tokens[name] = w.cli.run(w.T, code, "run --json "+flags, name, "--", job).token(w.T)
}

// revoke stops a holder first, so that it cannot release its lock.
func (w *fixtureWriter) revoke(name string, p *process) {
	w.awaitListing()
	if servers, ok := w.store.format.(redisFormat); ok {
		// A shared hold, or one on a quorum with a slow server, is listed before its client's record has
		// it. Until then, the record is missing or lasts only 30 s.
		token := fmt.Sprint(p.token(w.T))
		testutil.Eventually(w, "the holder's record has its token", func() bool {
			found := 0
			for _, s := range servers {
				hasToken := func(key any) bool { return strings.Contains(fmt.Sprint(s.Do("GET", key)), token) }
				if slices.ContainsFunc(s.Do("KEYS", "*{hf:clients}:*").([]any), hasToken) {
					found++
				}
			}
			return found > len(servers)/2
		})
	}
	must(w, p.cmd.Process.Signal(syscall.SIGSTOP))
	w.cli.run(w.T, 0, fmt.Sprint("unlock --token ", p.token(w.T)), name)
	w.holds[name+" held"]--
	w.holds[name+" revoked"]++
}

// queue adds a holder with the first flags, and a waiter with each of the others.
func (w *fixtureWriter) queue(name string, flags ...string) {
	w.cli.hold(w.T, name, flags[0])
	w.holds[name+" held"]++
	for _, f := range flags[1:] {
		w.cli.enqueue(w.T, name, f)
	}
	if w.Queues == nil {
		w.Queues = map[string][]listedWaiter{}
	}
	w.Queues[name] = make([]listedWaiter, len(flags)-1)
}

func (w *fixtureWriter) mutexes() {
	w.finish("released", "", "true", 0)
	w.finish("resting", "--label nightly --at-least "+longTTL.String(), "true", 0)
	w.holds["resting resting"]++
	w.hold("held")
	w.hold("{user:42}:café")
	w.hold("jobs/100%")
	w.revoke("revoked", w.hold("revoked"))
	if w.kind.has(queues) {
		// With this TTL, a release on Redis grants the lock instead of reserving it.
		w.queue("mutex-queue", "", "--fair", "--fair --ttl 30s")
		w.plainWaiter()
	}
}

// plainWaiter leaves a note on Redis and the SQL servers, and a loose ticket in kvstore.
func (w *fixtureWriter) plainWaiter() {
	if len(w.store.servers) == 0 {
		w.queue("plain-queue", "", "")
		return
	}
	// A client takes no ticket if it may not subscribe.
	server := w.store.servers[0]
	server.Do("ACL", "SETUSER", "plain", "on", ">secret", "~*", "resetchannels", "+@all")
	w.queue("plain-queue", "", "--store "+strings.Replace(w.store.url, "://", "://plain:secret@", 1))
	testutil.Eventually(w, "the waiter has left a note", func() bool {
		return server.Do("EXISTS", "app:{app:plain-queue}:hf:waiters") == int64(1)
	})
}

func (w *fixtureWriter) leader() {
	w.seed("leader")
	p := w.cli.start(w.T, "elect --json --value 10.0.0.7:8080 --ttl "+longTTL.String()+" leader -- cat")
	p.event(w.T, "started")
	w.Tokens["leader"] = p.token(w.T)
	w.holds["leader held"]++
}

func (w *fixtureWriter) readersAndWriters() {
	w.hold("writer", "--write")
	w.hold("readers", "--shared")
	w.hold("readers", "--shared")
	w.revoke("readers", w.hold("readers", "--shared"))
	w.queue("read-queue", "--shared", "--write", "--shared")
}

func (w *fixtureWriter) permits() {
	w.hold("permits", "--limit 6")
	w.hold("permits", "--limit 6 --permits 2")
	w.revoke("permits", w.hold("permits", "--limit 6"))
	w.queue("permit-queue", "--limit 3", "--limit 3 --permits 3", "--limit 3")
}

func (w *fixtureWriter) runsAndLatches() {
	w.finish("succeeded-run", "--every 366d", "true", 0)
	w.finish("failed-run", "--every 1d", "false", 1)
	w.hold("running-run", "--every 1d")
	w.cli.run(w.T, 0, "latch set latch 3")
	w.cli.run(w.T, 0, "latch down latch")
	w.cli.run(w.T, 0, "latch set", openedName, "1")
	w.cli.run(w.T, 0, "latch down", openedName)
}

// jobs leaves records with ticks, attempts and earlier runs.
func (w *fixtureWriter) jobs() {
	w.Jobs = map[string]listedJob{}
	record := func(name string, code int) {
		var job listedJob
		decode(w.T, w.cli.run(w.T, code, "show --json", name).withField(w.T, "runs"), &job)
		w.Jobs[name] = job
	}
	earlier, schedule := yearly(11), yearly(10)
	secondAttempt := func(name, job string) *process {
		w.seed(name)
		w.cli.tick(w.T, earlier, "", name, "true").wait(w.T, 0)
		w.cli.tick(w.T, schedule, "", name, "false").wait(w.T, 1)
		p := w.cli.tick(w.T, schedule, "--attempts 2", name, job)
		w.Tokens[name] = p.token(w.T)
		return p
	}
	secondAttempt("succeeded-tick", "true").wait(w.T, 0)
	record("succeeded-tick", 66)
	secondAttempt("failed-tick", "false").wait(w.T, 1)
	record("failed-tick", 66)
	secondAttempt("running-tick", "cat").event(w.T, "started")
	w.holds["running-tick held"]++
	record("running-tick", 0)

	w.finish("retried-run", "--every 1d", "false", 1)
	w.finish("retried-run", "--every 1d --attempts 2", "true", 0)
	record("retried-run", 66)
}

// daemon starts holdfast cron. That records the path of its crontab, so it gets one that is the same
// on every machine.
func (w *fixtureWriter) daemon(crontab string, args ...string) *process {
	return cli{"sh", w.cli.url}.start(w.T, "-c", append([]string{`exec "$@" /dev/fd/3 3<"$0"`, crontab, w.cli.bin, "cron", "--json"}, args...)...)
}

// jobStates leaves what holdfast cron records beside a job's ticks.
func (w *fixtureWriter) jobStates() {
	dir := w.TempDir()
	crontab := func(text string) string { return servertest.WriteFile(w.T, dir, "crontab", text) }
	stop := func(p *process) {
		must(w, p.cmd.Process.Signal(syscall.SIGTERM))
		p.wait(w.T, 0)
	}
	// No tick of this schedule comes within a month.
	paused := "# holdfast: --name paused --keep-output\n" + strings.TrimPrefix(yearly(6), "CRON_TZ=Europe/Berlin ")
	daemon := w.daemon(crontab(paused+" true\n"), stoppedGroup)
	pollCommand(w.T, "the job is registered", func() bool { return w.cli.start(w.T, "jobs", pausedJob).exitCode(w.T) == 0 })
	stop(daemon)
	w.cli.run(w.T, 0, "cron --run paused shop", crontab(paused+" true\n"))
	w.cli.run(w.T, 3, "cron --run paused shop", crontab(paused+" echo disk full; exit 3\n"))
	for _, flag := range []string{"--pause", "--resume", "--pause"} {
		w.cli.run(w.T, 0, "jobs", flag, pausedJob)
	}

	// The report must be that of the last failure, so only the first run fails.
	overlapping := "# holdfast: --name overlapping --overlap\n*/5 * * * * * * ! mkdir " + dir + "/ran\n"
	daemon = w.daemon(crontab(overlapping), "--on-failure", `echo '{"event":"reported"}'`, stoppedGroup)
	daemon.event(w.T, "reported")
	stop(daemon)
}

// replica leaves liveGroup and its jobs.
func (w *fixtureWriter) replica() {
	dir, ticks := w.TempDir(), yearly(6)
	kept := crontabLine("--name waiting --attempts 2", ticks, "true") + crontabLine("--name repaired --attempts 2", ticks, "true")
	kept += crontabLine("--name requested --keep-output", ticks, "mkdir "+dir+"/ran 2>/dev/null || { echo disk full; exit 3; }")
	file := servertest.WriteFile(w.T, dir, "crontab", kept+crontabLine("--name removed", ticks, "true"))
	w.seed(waitingJob)
	for _, name := range []string{waitingJob, repairedJob} {
		w.cli.tick(w.T, ticks, "", name, "false").wait(w.T, 1)
	}
	w.cli.run(w.T, 0, "cron --json --run repaired", liveGroup, file).event(w.T, "settled")
	w.hold(waitingJob)

	daemon := w.daemon(file, liveGroup)
	w.awaitField(removedJob, "cron")
	w.awaitField(requestedJob, "cron")
	for _, code := range []int{0, 3} {
		var request listedRequest
		decode(w.T, w.cli.run(w.T, code, "jobs --json --run", requestedJob).withField(w.T, "id"), &request)
		w.Requests = append(w.Requests, request)
	}
	servertest.WriteFile(w.T, dir, "crontab", kept)
	must(w, daemon.cmd.Process.Signal(syscall.SIGHUP))
	w.awaitField(removedJob, "removed")
	w.awaitField(waitingJob, "waiting")
	// It counts as live for two more minutes, and no longer changes its record.
	must(w, daemon.cmd.Process.Kill())
	<-daemon.done
}

// awaitRemoval reads the job's state, because no command shows when the removal is in it.
func (w *fixtureWriter) awaitRemoval(job string) {
	c, err := holdfast.Open(w.Context(), w.cli.url, nil)
	must(w, err)
	defer c.Close(w.Context())
	records, err := admin.Of(c).JobRecords(job)
	must(w, err)
	testutil.Eventually(w, "the removal is on record", func() bool {
		state, err := records.GetJob(w.Context(), job, 0)
		return err == nil && !state.Removed.IsZero()
	})
}

// emptiedReplica leaves emptiedGroup and its jobs.
func (w *fixtureWriter) emptiedReplica() {
	dir := w.TempDir()
	line := func(flags string) string { return crontabLine(flags, yearly(6), "true") }
	orphaned, returned := line("--name orphaned"), line("--name returned")
	daemon := w.daemon(servertest.WriteFile(w.T, dir, "crontab", orphaned+returned), emptiedGroup)
	reload := func(text string) {
		servertest.WriteFile(w.T, dir, "crontab", text)
		must(w, daemon.cmd.Process.Signal(syscall.SIGHUP))
	}
	w.awaitField(returnedJob, "cron")

	w.cli.run(w.T, 0, "jobs --pause", returnedJob)
	reload(orphaned)
	w.awaitRemoval(returnedJob)
	reload(orphaned + line("--name returned --attempts 2")) // With its old digest, it would seem back before its state says so.
	pollCommand(w.T, "the job has returned", func() bool {
		return w.cli.run(w.T, 0, "jobs --json", returnedJob).withField(w.T, "state")["removed"] == nil
	})
	w.cli.run(w.T, 0, "jobs --resume", returnedJob)

	reload(line("--each"))
	w.awaitField(returnedJob, "orphaned")
	reload("nonsense\n")
	pollCommand(w.T, "the refusal is on record", func() bool {
		return w.cli.run(w.T, 0, "jobs --json --replicas", emptiedGroup).withField(w.T, "replicas")["reload_refused"] == true
	})
	must(w, daemon.cmd.Process.Kill())
	<-daemon.done
}

// awaitField waits until jobs prints a field for the job.
func (w *fixtureWriter) awaitField(name, field string) {
	pollCommand(w.T, name+" has the field "+field, func() bool {
		p := w.cli.start(w.T, "jobs --json", name)
		return p.exitCode(w.T) == 0 && p.withField(w.T, "state")[field] != nil
	})
}

// listCron records what the release says about the groups and their jobs.
func (w *fixtureWriter) listCron() {
	w.Replicas, w.States = map[string][]listedReplica{}, map[string]listedState{}
	for _, name := range []string{stoppedGroup, liveGroup, emptiedGroup} {
		var replicas []listedReplica
		decode(w.T, w.cli.run(w.T, 0, "jobs --json --replicas", name).withField(w.T, "replicas")["replicas"], &replicas)
		w.Replicas[name] = replicas
	}
	for _, name := range []string{pausedJob, overlappingJob, removedJob, waitingJob, repairedJob, requestedJob, orphanedJob, returnedJob} {
		var state listedState
		decode(w.T, w.cli.run(w.T, 0, "jobs --json", name).withField(w.T, "registered_schedule"), &state)
		w.States[name] = state
	}
}

// agents leaves the holds and the calls of a private agent and of a shared one.
func (w *fixtureWriter) agents(program string) {
	agent := cli{program, w.store.url}
	w.seed(privateName)
	w.Tokens[privateName] = agent.start(w.T, "private", privateName).token(w.T)
	w.holds[privateName+" held"]++
	if !w.kind.has(records) {
		return
	}
	w.Queues[privateName] = make([]listedWaiter, 1)
	agent.start(w.T, "shared shared-agent").event(w.T, "acquired")
	w.holds["shared-agent held"]++
	w.Queues["shared-agent"] = make([]listedWaiter, 1)
	pollCommand(w.T, "the calls are recorded", func() bool { return w.cli.listed(w.T, "shared-agent")["holder"].(object)["program"] == "caller" })
}

func (w *fixtureWriter) detachedLocks() {
	w.Handles = map[string]holdfast.Handle{}
	for _, name := range []string{"detached", adoptedName} {
		w.seed(name)
		p := w.cli.run(w.T, 0, "acquire --quiet --json --label deploy --ttl "+longTTL.String(), name)
		result := p.withField(w.T, "handle")
		w.Handles[name], w.Tokens[name] = holdfast.Handle(result["handle"].(string)), int64(result["token"].(float64))
		w.holds[name+" held"]++
	}
}

func (w *fixtureWriter) fenceTokens(fencer string) {
	r := w.store.fence
	for _, name := range fencedNames {
		cli{bin: fencer}.run(w.T, 0, r.server, r.source, name, fmt.Sprint(writerToken), "writer")
		w.schema = readFile(w.T, cli{bin: fencer}.run(w.T, 0, r.server, r.source, name, fmt.Sprint(readerToken), "reader").output)
	}
}

func (w *fixtureWriter) deadlock() {
	startDeadlock(w.T, w.cli, "")
	w.holds["left held"]++
	w.holds["right held"]++
	pollCommand(w.T, "the deadlock is reported", func() bool {
		decode(w.T, w.cli.show(w.T, "left")["deadlock"], &w.Deadlock)
		return len(w.Deadlock) == 2
	})
}

// awaitListing returns the output of ls once it has all holds with their holders.
func (w *fixtureWriter) awaitListing() (lines []object) {
	if !testutil.Poll(func() bool {
		lines = w.cli.run(w.T, 0, "ls --all --quiet --json").objects(w.T)
		listed := map[string]int{}
		for _, l := range lines {
			listed[fmt.Sprint(l["name"], " ", l["state"])]++
		}
		for key, n := range w.holds {
			if listed[key] != n {
				return false
			}
		}
		return true
	}) {
		w.Fatalf("the release lists %v, want %v", lines, w.holds)
	}
	return lines
}

// list records what the release says about the store.
func (w *fixtureWriter) list() {
	for _, line := range w.awaitListing() {
		var lock listedLock
		if decode(w.T, line, &lock); lock.Fingerprint != "" {
			w.Locks = append(w.Locks, lock)
		}
		var record listedRecord
		if decode(w.T, line, &record); record != (listedRecord{Name: record.Name}) && line["registered_schedule"] == nil {
			w.Records = append(w.Records, record)
		}
	}
	slices.SortFunc(w.Records, func(a, b listedRecord) int { return strings.Compare(a.Name, b.Name) })
	for name, want := range w.Queues {
		var queue []listedWaiter
		pollCommand(w.T, "the waiters are registered", func() bool {
			decode(w.T, w.cli.show(w.T, name)["queue"], &queue)
			return len(queue) == len(want) && !slices.ContainsFunc(queue, func(q listedWaiter) bool { return q.Client.PID == 0 })
		})
		w.Queues[name] = queue
	}
}

// decode converts decoded JSON to another type.
func decode(t *testing.T, from, to any) {
	t.Helper()
	text, err := json.Marshal(from)
	must(t, err)
	must(t, json.Unmarshal(text, to))
}
