//go:build soak && unix

package clients

import (
	"bufio"
	"cmp"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"net"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/fence/redisfence"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

var (
	redisTestdata = root + "/test/clients/testdata/redisfence"

	installedRedisLibraries = servertest.Once(func(tb testing.TB) string {
		dir := root + "/build/redisfence"
		if out, err := exec.Command(redisTestdata+"/install.sh", dir).CombinedOutput(); err != nil {
			tb.Fatalf("%v\n%s", err, out)
		}
		return dir
	})
)

// A redisLibrary is one version of a library.
type redisLibrary struct {
	title, version  string // as in the guide
	id              string // the requirement for pip, or the name in package.json
	python, asyncio bool
}

func (l redisLibrary) String() string { return l.title + " " + l.version }

// command returns the shell command for the library's variant of a program in testdata/redisfence.
func (l redisLibrary) command(program string) string {
	if l.python {
		const format = `exec env LIBRARY=%s ASYNCIO=%t PYTHONPATH="$PYTHONPATH:$LIBRARIES/python/%[1]s" python3 %[3]s.py`
		return fmt.Sprintf(format, l.id, l.asyncio, program)
	}
	return fmt.Sprintf("exec env LIBRARY=%s node %s.mjs", l.id, program)
}

// redisLibraries lists what install.sh installs, with the newest version of each library first.
func redisLibraries(t *testing.T) (all []redisLibrary) {
	minor := regexp.MustCompile(`\d+\.\d+`).FindString
	for id := range strings.FieldsSeq(readText(t, redisTestdata+"/requirements.txt")) {
		name, _, _ := strings.Cut(id, "==")
		all = append(all, redisLibrary{name + "-py", minor(id), id, true, false},
			redisLibrary{name + "-py with asyncio", minor(id), id, true, true})
	}
	var manifest struct{ Dependencies map[string]string }
	servertest.Check(t, json.Unmarshal([]byte(readText(t, redisTestdata+"/package.json")), &manifest))
	for _, id := range slices.Sorted(maps.Keys(manifest.Dependencies)) {
		title := strings.TrimRight(id, "0123456789")
		if title == "redis" {
			title = "node-redis"
		}
		all = append(all, redisLibrary{title: title, version: minor(manifest.Dependencies[id]), id: id})
	}
	return all
}

// newestRedisLibrary returns the newest version of the library with that title.
func newestRedisLibrary(t *testing.T, title string) redisLibrary {
	all := redisLibraries(t)
	return all[slices.IndexFunc(all, func(l redisLibrary) bool { return l.title == title })]
}

func readText(t *testing.T, path string) string {
	text, err := os.ReadFile(path)
	servertest.Check(t, err)
	return string(text)
}

func redisSectionOfTheGuide(t *testing.T) string {
	_, rest, _ := strings.Cut(readText(t, root+"/docs/guides/fencing-clients.md"), "\n## Redis\n")
	section, _, _ := strings.Cut(rest, "\n## ")
	return section
}

// sharedRedis returns the address at which a client finds the shared servers of a topology.
func sharedRedis(t *testing.T, topology string) string {
	switch topology {
	case "cluster":
		return redistest.SharedCluster(t).Addrs()[0]
	case "sentinel":
		return redistest.SharedGroup(t).Sentinels[0].Addr()
	}
	return redistest.Shared(t).Addr()
}

// newRedisSite returns a site with the libraries and the programs of testdata/redisfence, and Go's
// client for their data. Its tokens exceed 2^53.
func newRedisSite(t *testing.T, topology, addr string) (*site, redis.UniversalClient) {
	s := newSite(t, "redis")
	if strings.Contains(s.url, "?") {
		s.url += "&epoch=255"
	} else {
		s.url += "?epoch=255"
	}
	_, port, _ := net.SplitHostPort(addr)
	s.env = append(s.env, "HOLDFAST_STORE="+s.url, "TOPOLOGY="+topology, "PORT="+port, "LIBRARIES="+installedRedisLibraries(t))
	s.run(`cp "$ROOT"/test/clients/testdata/redisfence/*.py "$ROOT"/test/clients/testdata/redisfence/*.mjs .
		mkdir node_modules
		ln -s "$LIBRARIES"/node_modules/* node_modules
		ln -s "$ROOT/clients/node" node_modules/holdfast`)
	options := &redis.UniversalOptions{Addrs: []string{addr}, IsClusterMode: topology == "cluster"}
	if topology == "sentinel" {
		options.MasterName = redistest.GroupName
	}
	rdb := redis.NewUniversalClient(options)
	t.Cleanup(func() { rdb.Close() })
	return s, rdb
}

func TestEachRedisLibraryFences(t *testing.T) {
	t.Parallel()
	for _, library := range redisLibraries(t) {
		for _, topology := range []string{"server", "cluster", "sentinel"} {
			if library.id == "redis4" && topology == "sentinel" {
				continue // That version has no such client.
			}
			t.Run(library.String()+"/"+topology, func(t *testing.T) { checkRedisLibrary(t, library, topology) })
		}
	}
}

func checkRedisLibrary(t *testing.T, library redisLibrary, topology string) {
	s, rdb := newRedisSite(t, topology, sharedRedis(t, topology))
	row := fmt.Sprintf("\\| %s \\|[^|]* %s[ ,][^|]*\\| `(.*)` \\|", library.title, regexp.QuoteMeta(library.version))
	line := regexp.MustCompile(row).FindStringSubmatch(redisSectionOfTheGuide(t))
	if line == nil {
		t.Fatalf("the guide has no line for %s", library)
	}
	keys := []string{"clé", "app:{tag}k", "{\xff", "}{{a}\n"}
	if topology != "cluster" {
		keys = append(keys, "", "a}b", "a{}{b}")
	}
	for _, key := range keys {
		servertest.Check(t, redisfence.Do(t.Context(), rdb, fence.Token("lock é", math.MaxInt64), "DEL", key).Err())
	}
	taken, _ := json.Marshal(hexKeys(keys))
	s.env = append(s.env, "LINE="+line[1], "TAKEN_KEYS="+string(taken))
	s.run(library.command("check"))
}

func hexKeys(keys []string) (texts []string) {
	for _, key := range keys {
		texts = append(texts, hex.EncodeToString([]byte(key)))
	}
	return texts
}

// The server is new, so it has not seen the script before.
func TestFencedRedisCommandIsOneRequestWithTheScriptOfGo(t *testing.T) {
	t.Parallel()
	for _, library := range redisLibraries(t) {
		t.Run(library.String(), func(t *testing.T) {
			server := redistest.Start(t, redistest.Spec{})
			s, rdb := newRedisSite(t, "server", server.Addr())
			monitor := server.Monitor()
			s.run(library.command("counter") + " k 5")
			var requests []string
			for _, c := range monitor.Commands() {
				name := strings.ToLower(c.Args[0])
				if c.From != "lua" && !slices.Contains([]string{"hello", "client", "info"}, name) { // These open a connection.
					requests = append(requests, name)
				}
			}
			if want := slices.Repeat([]string{"eval"}, 10); !slices.Equal(requests, want) {
				t.Errorf("got the requests %v for five GETs and five SETs, want %v", requests, want)
			}
			server.ResetCommands()
			value, err := redisfence.Do(t.Context(), rdb, fence.Token("k", math.MaxInt64), "GET", "k").Int()
			if calls := server.Commands(); err != nil || value != 5 || calls["eval"] != 0 {
				t.Errorf("Go got %d and %v with the commands %v, want 5 from a script that the server knows", value, err, calls)
			}
		})
	}
}

func TestFencedRedisCommandGoesStraightToItsMaster(t *testing.T) {
	cluster := redistest.StartCluster(t, redistest.Spec{})
	s, _ := newRedisSite(t, "cluster", cluster.Addrs()[0])
	for _, library := range redisLibraries(t) {
		key := rand.Text()
		s.run(library.command("counter") + " " + key + " 5")
		for _, node := range cluster.Nodes {
			want := ""
			if node == cluster.Master(key) {
				want = "calls=10,.*rejected_calls=0,"
			}
			got := regexp.MustCompile("cmdstat_eval.*").FindString(fmt.Sprint(node.Do("INFO", "commandstats")))
			if (got == "") != (want == "") || !regexp.MustCompile(want).MatchString(got) {
				t.Errorf("%s: node %s has counted %q, want %q", library, node.Addr(), got, want)
			}
			node.ResetCommands()
		}
	}
}

var goRedisCounter = servertest.Once(func(tb testing.TB) string {
	program := servertest.Dir(tb) + "/counter"
	if out, err := exec.Command("go", "-C", root, "build", "-o", program, redisTestdata+"/counter/main.go").CombinedOutput(); err != nil {
		tb.Fatalf("%v\n%s", err, out)
	}
	return program
})

// redisCounter runs a program with the arguments KEY COUNT PLACE..., which adds 1 to the key COUNT
// times with a fenced GET and SET. It prints "paused" and stops itself once at each place: "working"
// is between the two calls, and "sending" is inside the second, after its check of the lease.
// After a refused SET, it prints "lost" or "stale". The program continues once overtake has returned,
// and the result is its output.
func (s *site) redisCounter(command string, overtake func()) string {
	var lines []string
	var stderr strings.Builder
	cmd := s.command(command)
	cmd.Stderr = &stderr
	out, err := cmd.StdoutPipe()
	if err = cmp.Or(err, cmd.Start()); err != nil {
		return err.Error()
	}
	for scanner := bufio.NewScanner(out); scanner.Scan(); {
		lines = append(lines, scanner.Text())
		if scanner.Text() == "paused" {
			overtake()
			_ = cmd.Process.Signal(syscall.SIGCONT)
		}
	}
	if err := cmd.Wait(); err != nil {
		s.Errorf("%s: %v\n%s", command, err, &stderr)
	}
	return strings.Join(lines, " ")
}

func TestThreeLanguagesRaiseOneCounterInRedisDespitePauses(t *testing.T) {
	t.Parallel()
	const each = 200
	for _, topology := range []string{"server", "cluster"} {
		t.Run(topology, func(t *testing.T) {
			s, rdb := newRedisSite(t, topology, sharedRedis(t, topology))
			key := rand.Text()
			counters := []string{fmt.Sprint("exec ", goRedisCounter(t), " ", key)}
			for _, title := range []string{"redis-py", "ioredis", "redis-py with asyncio", "node-redis"} {
				counters = append(counters, newestRedisLibrary(t, title).command("counter")+" "+key)
			}
			want := int64(0)
			// Only the next one overtakes each holder, so the refusal needs the token of another language.
			for i, counter := range counters {
				const wantOutput = "paused lost.* paused stale"
				got := s.redisCounter(counter+" 1 working sending", func() {
					s.run(counters[(i+1)%len(counters)] + " 1")
					want++
				})
				want++
				if !regexp.MustCompile(wantOutput).MatchString(got) {
					t.Errorf("%s printed %q, want %q", counter, got, wantOutput)
				}
			}
			var programs sync.WaitGroup
			for _, counter := range counters {
				programs.Go(func() { s.run(fmt.Sprint(counter, " ", each)) })
				want += each
			}
			programs.Wait()
			if got, err := rdb.Get(t.Context(), key).Int64(); got != want {
				t.Errorf("got the count %d and %v, want %d", got, err, want)
			}
			if token, err := rdb.HGet(t.Context(), "{"+key+"}:hf:fence", "w:"+key).Int64(); token <= 1<<53 {
				t.Errorf("got the token %d and %v, want one above 2^53", token, err)
			}
		})
	}
}

func TestRedisExamplesOfTheClientsFencingGuideRun(t *testing.T) {
	section := redisSectionOfTheGuide(t)
	server := redistest.Start(t, redistest.Spec{})
	s, rdb := newRedisSite(t, "server", server.Addr())
	s.env = append(s.env, "HOLDFAST_STORE="+server.URL()) // Most users keep the locks beside the data.
	servertest.WriteFile(t, s.dir, "example.py", fencedBlocks(section, "python")[0],
		"import libraries\nprint('took', take_item(libraries.connect(), 42))")
	servertest.WriteFile(t, s.dir, "example.mjs", fencedBlocks(section, "js")[0], `import { close, connect } from "./libraries.mjs";
		const client = await connect();
		await takeItem(client, 42).then((took) => console.log("took", took)).finally(() => close(client));`)
	for _, title := range []string{"redis-py", "ioredis", "node-redis"} {
		step := func(wantOutput, wantStock string) {
			out, _ := s.command(newestRedisLibrary(t, title).command("example")).CombinedOutput()
			if stock := rdb.Get(t.Context(), "stock:42").Val(); stock != wantStock || !strings.Contains(strings.ToLower(string(out)), wantOutput) {
				t.Errorf("%s: got the stock %q, and want %q and %q in:\n%s", title, stock, wantStock, wantOutput, out)
			}
		}
		servertest.Check(t, rdb.FlushAll(t.Context()).Err())
		step("took false", "")
		servertest.Check(t, rdb.Set(t.Context(), "stock:42", 2, 0).Err())
		step("took true", "1")
		servertest.Check(t, redisfence.Do(t.Context(), rdb, fence.Token("lock:stock:42", math.MaxInt64), "GET", "stock:42").Err())
		step("staleerror", "1")
	}
}
