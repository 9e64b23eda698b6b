package redisstore

import (
	"cmp"
	"context"
	"errors"
	"net"
	"os"
	osexec "os/exec"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// provocations are by the first cell of a row of docs/stores/redis-errors.md, one for each
// text that it quotes.
var provocations = map[string][]provocation{
	"`LOADING`":    {scene{prepare: keepLoading}.play},
	"`READONLY`":   {scene{prepare: orphan}.play},
	"`MASTERDOWN`": {scene{prepare: orphan, args: []string{"--replica-serve-stale-data", "no"}, ask: []question{inside}}.play},
	"`MISCONF`":    {scene{prepare: failToSave}.play},
	"`OOM`":        {scene{prepare: configure("maxmemory", "1")}.play},
	"`UNBLOCKED`, while waiting for replicas": {demoted},
	"`NOREPLICAS`":                        {scene{prepare: configure("min-replicas-to-write", "1")}.play},
	"`BUSY`":                              {scene{prepare: keepBusy}.play},
	"`Script killed by user`":             {scriptKilled},
	"`ERR max number of clients reached`": {scene{prepare: crowd}.play},
	"`CLUSTERDOWN`":                       {scene{args: []string{"--cluster-enabled", "yes"}}.play},
	"`TRYAGAIN`":                          {fromNode("TRYAGAIN")},
	"`NOAUTH`":                            {scene{args: []string{"--requirepass", "right"}}.play},
	"`WRONGPASS`": {each(
		scene{args: []string{"--requirepass", "right"}, user: ":wrong@"}.play,
		scene{user: "nobody:wrong@"}.play,
	)},
	"`NOPERM`, `ERR ACL failure in script`, `The user executing the script can't` …": {
		each(
			scene{args: app("~app:*", "+@connection"), user: "app:pw@"}.play,
			scene{args: app("~other:*", "+@all"), user: "app:pw@"}.play,
		),
		forbiddenInside("ERR ACL failure in script"),
		forbiddenInside("The user executing the script can't"),
	},
	"`ERR unknown command`":                            {scene{args: []string{"--rename-command", "APPEND", "", "--rename-command", "EVAL", ""}}.play},
	"`ERR This instance has cluster support disabled`": {noCluster},
	"`ERR DB index is out of range`":                   {scene{path: "/99"}.play},
	"`DENIED`":                                         {fromOutside},
	"`MOVED`, `ASK`, `CROSSSLOT`":                      {fromNode("MOVED"), fromNode("ASK"), fromNode("CROSSSLOT")},
	"`MOVED` over `redis+cluster://`":                  {undecided},
	"`the sentinels know no master of that name`":      {unknownMaster},
	"`WRONGTYPE`":                                      {scene{prepare: foreignKey}.play},
	"anything else":                                    {scene{ask: []question{wrongly}}.play},
	"a script of Holdfast that failed half way":        {scene{ask: []question{halfWay("return 1 + nil"), halfWay("return redis.call('SET')")}}.play},

	"`connection refused`, `no such host`, `no route to host`, `i/o timeout` while dialling": {
		nobodyThere, at("redis://" + strings.Repeat("x", 64) + ".example"), noRoute, noRoom,
	},
	"`no such file or directory`, `permission denied` for a socket": {
		missingSocket.advising("start the server with this path as its unixsocket"), noRight.advising("unixsocketperm"),
	},
	"`no sentinel has told who the master is`":    {deadSentinel.advising("start the sentinels")},
	"`connection refused` after a master's death": {masterDead},
	"`connection pool timeout`":                   {crowdedPool.advising("larger PoolSize")},
	"`EOF` or `connection reset` on a new connection": {
		closedAtOnce.advising("write rediss://"),
		each(resetAtOnce.advising("write rediss://"), resetAfterHandshake.advising("set tls_cert and tls_key")),
	},
	"`i/o timeout` on a new connection": {hangs},
	"`TLS handshake: context deadline exceeded`, `first record does not look like a TLS handshake`": {
		listensForMore.advising("write redis://"), speaksFirst.advising("write redis://"),
	},
	"`certificate signed by unknown authority`":     {secretly("", "").advising("set tls_ca")},
	"`certificate is valid for …, not …`":           {secretly("", "tls_ca=CA&tls_server_name=other").advising("set tls_server_name")},
	"`certificate has expired or is not yet valid`": {inTenYears.advising("renew the server's certificate")},
	"`certificate required`":                        {secretly("certificate required", "tls_ca=CA").advising("set tls_cert and tls_key")},
	"`bad certificate`, `expired certificate`, `unsupported certificate`, `unknown certificate authority`, `error decrypting message`": {
		presenting("bad certificate", notYetValid).advising("does not accept tls_cert"),
		presenting("expired certificate", expired).advising("does not accept tls_cert"),
		presenting("unsupported certificate", forServers).advising("does not accept tls_cert"),
		presenting("unknown certificate authority", byStranger).advising("does not accept tls_cert"),
		presenting("error decrypting message", byNamesake).advising("does not accept tls_cert"),
	},
	"`handshake failure`, `protocol version not supported`": {
		speaking("TLSv1.2", "ECDHE-ECDSA-AES256-CCM").advising("TLS 1.2 or newer"),
		speaking("TLSv1.1", "ALL:@SECLEVEL=0").advising("TLS 1.2 or newer"),
	},
	"`unrecognized name`": {unrecognized.advising("set tls_server_name")},

	"`i/o timeout`, `context deadline exceeded`": {hungUp, tooLate},
	"`EOF`, `connection reset`, `broken pipe`":   {closedMeanwhile, resetMeanwhile, closedWhileSending},
}

// soakOnly lists the error texts that only the soak provokes.
var soakOnly = []string{
	// These need a network namespace.
	"DENIED", "no route to host",
	// These move a slot of the shared cluster.
	"MOVED", "ASK", "TRYAGAIN",
	// These race with a connection reset, so not every connection sees them.
	"first record does not look like a TLS handshake", "certificate required", "bad certificate", "expired certificate",
	"unsupported certificate", "unknown certificate authority", "error decrypting message", "broken pipe",
}

// meanings are by what stands in the second column, or else above the table.
var meanings = map[string][]error{
	"yes":                      {driver.ErrRefused, driver.ErrTemporary},
	"no":                       {driver.ErrRefused},
	"no, `ErrKind`":            {driver.ErrKind},
	"as `ErrNotReplicated`":    {driver.ErrNotReplicated},
	"as if no answer came":     {driver.ErrUnknown},
	"No connection came about": {driver.ErrUnavailable},
	"No answer came":           {driver.ErrUnknown},
}

// TestErrorMap: whatever docs/stores/redis-errors.md lists is said by something real, and
// means what stands there.
func TestErrorMap(t *testing.T) {
	t.Parallel()
	doc, err := os.ReadFile("../../docs/stores/redis-errors.md")
	if err != nil {
		t.Fatal(err)
	}
	rows := map[string]bool{}
	for _, section := range strings.Split(string(doc), "\n## ")[1:] {
		heading, body, _ := strings.Cut(section, "\n")
		for line := range strings.Lines(body) {
			cells := strings.Split(strings.Trim(line, "| \n"), " | ")
			if !strings.HasPrefix(line, "| ") || cells[0] == "it says" || cells[0] == "---" {
				continue
			}
			meaning := meanings[heading]
			if meaning == nil {
				meaning = meanings[cells[1]]
			}
			if meaning == nil {
				t.Errorf("%s is %q, which is no word of the table", cells[0], cells[1])
			}
			rows[cells[0]] = true
			provoke(t, cells[0], meaning)
		}
	}
	for row := range provocations {
		if !rows[row] {
			t.Errorf("docs/stores/redis-errors.md has no row %s", row)
		}
	}
}

// provoke runs the provocations of a row.
func provoke(t *testing.T, row string, meaning []error) {
	t.Helper()
	var texts []string
	for _, quoted := range regexp.MustCompile("`([^`]+[^`/])`").FindAllStringSubmatch(row, -1) { // but no URL
		texts = append(texts, quoted[1])
	}
	if len(texts) == 0 {
		texts = []string{""}
	}
	if n := len(provocations[row]); n != len(texts) {
		t.Errorf("%s has %d provocations, want %d", row, n, len(texts))
		return
	}
	for i, text := range texts {
		if !testutil.Soak && slices.Contains(soakOnly, text) {
			continue
		}
		name := regexp.MustCompile(`\W+`).ReplaceAllString(cmp.Or(text, row), "-") // fit for -run
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for _, err := range provocations[row][i](t) {
				for _, kind := range []error{
					driver.ErrRefused, driver.ErrTemporary, driver.ErrKind, driver.ErrNotReplicated, driver.ErrUnavailable, driver.ErrUnknown,
				} {
					if errors.Is(err, kind) != slices.Contains(meaning, kind) {
						t.Errorf("%v: want it to be %v", err, meaning)
					}
				}
				if !says(err, strings.Split(text, "…")...) {
					t.Errorf("%v: want it to say %s", err, text)
				}
			}
		})
	}
}

// fromOutside asks a server without a password from another machine's address.
func fromOutside(t *testing.T) []error {
	if !redistest.Isolated(t) {
		return nil
	}
	redistest.Network(t)
	const outer = "192.0.2.1" // reserved for examples
	ip(t, "addr", "add", outer+"/32", "dev", "lo")
	s := redistest.Start(t, redistest.Spec{Args: []string{"--bind", "127.0.0.1", outer}})
	_, port, _ := net.SplitHostPort(s.Addr())
	return insist(t, "DENIED", "redis://"+outer+":"+port)
}

// noRoute asks a server to which there is no way.
func noRoute(t *testing.T) []error {
	if !redistest.Isolated(t) {
		return nil
	}
	redistest.Network(t)
	ip(t, "route", "add", "unreachable", "192.0.2.1")
	return at("redis://192.0.2.1")(t)
}

func ip(t *testing.T, args ...string) {
	t.Helper()
	if out, err := osexec.Command("ip", args...).CombinedOutput(); err != nil {
		t.Fatalf("ip %q: %v: %s", args, err, out)
	}
}

// noRight asks by way of a socket that this user may not use.
var noRight provocation = func(t *testing.T) []error {
	s := redistest.Start(t, redistest.Spec{Unix: true})
	if err := os.Chmod(s.Socket(), 0); err != nil {
		t.Fatal(err)
	}
	set, err := parse(s.URL(), noEnv)
	if err != nil {
		t.Fatal(err)
	}
	set.redis.Dialer = func(ctx context.Context, network, addr string) (net.Conn, error) {
		runtime.LockOSThread() // root may use all sockets, so that one of its threads becomes somebody else
		defer runtime.UnlockOSThread()
		if root, err := unix.SetfsuidRetUid(1); err == nil {
			defer unix.Setfsuid(root)
		}
		return new(net.Dialer).DialContext(ctx, network, addr)
	}
	rdb := newClient(set.redis, time.Minute)
	defer rdb.Close()
	return []error{classify(inside(t.Context(), rdb))}
}
