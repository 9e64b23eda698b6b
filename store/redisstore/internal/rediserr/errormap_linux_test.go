package rediserr_test

import (
	"cmp"
	"context"
	"errors"
	"net"
	"os"
	"os/exec"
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
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/redisurl"
)

// scenarios maps the first cell of each row in README.md to one
// scenario per quoted message.
var scenarios = map[string][]scenario{
	"`LOADING`":    {serverCase{prepare: keepLoading}.run},
	"`READONLY`":   {serverCase{prepare: redistest.Demote}.run},
	"`MASTERDOWN`": {serverCase{prepare: redistest.Demote, args: []string{"--replica-serve-stale-data", "no"}, requests: []request{appendInScript}}.run},
	"`MISCONF`":    {serverCase{prepare: redistest.FailToSave}.run},
	"`OOM`":        {serverCase{prepare: configure("maxmemory", "1")}.run},
	"`UNBLOCKED`, while waiting for replicas": {demoted},
	"`NOREPLICAS`":                        {serverCase{prepare: configure("min-replicas-to-write", "1")}.run},
	"`BUSY`":                              {serverCase{prepare: redistest.KeepBusy}.run},
	"`Script killed by user`":             {scriptKilled},
	"`ERR max number of clients reached`": {serverCase{prepare: fillMaxClients}.run},
	"`CLUSTERDOWN`":                       {serverCase{args: []string{"--cluster-enabled", "yes"}}.run},
	"`TRYAGAIN`":                          {clusterNodeReply("TRYAGAIN")},
	"`NOAUTH`":                            {serverCase{args: []string{"--requirepass", "right"}}.run},
	"`WRONGPASS`": {combine(
		serverCase{args: []string{"--requirepass", "right"}, user: ":wrong@"}.run,
		serverCase{user: "nobody:wrong@"}.run,
	)},
	"`NOPERM`, `ERR ACL failure in script`, `The user executing the script can't` …": {
		combine(
			serverCase{args: appUser("~app:*", "+@connection"), user: "app:pw@"}.run,
			serverCase{args: appUser("~other:*", "+@all"), user: "app:pw@"}.run,
		),
		deniedInScript("ERR ACL failure in script"),
		deniedInScript("The user executing the script can't"),
	},
	"`ERR unknown command`":                            {serverCase{args: []string{"--rename-command", "APPEND", "", "--rename-command", "EVAL", ""}}.run},
	"`ERR This instance has cluster support disabled`": {noCluster},
	"`ERR DB index is out of range`":                   {serverCase{path: "/99"}.run},
	"`DENIED`":                                         {protectedMode},
	"`MOVED`, `ASK`":                                   {clusterNodeReply("MOVED"), clusterNodeReply("ASK")},
	"`MOVED` over `redis+cluster://`":                  {disputedSlot},
	"`the sentinels know no master of that name`":      {unknownMaster},
	"`WRONGTYPE`":                                      {serverCase{prepare: foreignKey}.run},
	"any other reply":                                  {serverCase{requests: []request{badArity}}.run},
	"an error inside a Holdfast script":                {serverCase{requests: []request{failAfterWrite("return 1 + nil"), failAfterWrite("return redis.call('SET')")}}.run},

	"`CROSSSLOT`, `ERR eval/evalsha command keys must` …": {
		clusterNodeReply("CROSSSLOT"), proxyReply("ERR eval/evalsha command keys must be in same slot"),
	},
	"`ERR bad lua script for redis cluster`": {
		proxyReply("ERR bad lua script for redis cluster, all the keys that the script uses should be passed using the KEYS array").wantRemedy("script_check_enable=0"),
	},
	"`unsupported command`":                         {proxyReply("unsupported command 'eval'").wantRemedy("proxy")},
	"`no upstream host`":                            {proxyReply("no upstream host")},
	"`upstream failure`, `upstream protocol error`": {proxyReply("upstream failure"), proxyReply("upstream protocol error")},
	"`Unknown Redis command called from` or `Unknown command called from` a script": {
		proxyReply("ERR Unknown Redis command called from script script: 1b, on @user_script:1.").wantRemedy("find the missing command"),
		proxyReply("ERR Unknown command called from script script: 1b, on @user_script:1.").wantRemedy("find the missing command"),
	},

	"`connection refused`, `no such host`, `no route to host`, `i/o timeout` while dialing": {
		deadServer, requestTo("redis://" + strings.Repeat("x", 64) + ".example"), noRoute, backlogFull,
	},
	"`no such file or directory`, `permission denied` for a socket": {
		missingSocket.wantRemedy("start the server with this path as its unixsocket"), socketDenied.wantRemedy("unixsocketperm"),
	},
	"`no sentinel reported a master`":             {deadSentinel.wantRemedy("all sentinels are listed and running")},
	"`connection refused` after the master fails": {masterDead},
	"`connection pool timeout`":                   {exhaustedPool.wantRemedy("larger PoolSize")},
	"`EOF` or `connection reset` on a new connection": {
		closedDuringHello.wantRemedy("a proxy or load balancer"),
		combine(resetDuringHello.wantRemedy("a proxy or load balancer"), resetAfterHandshake.wantRemedy("set tls_cert and tls_key")),
	},
	"`i/o timeout` on a new connection": {stoppedServer},
	"`TLS handshake: timed out`, `first record does not look like a TLS handshake`": {
		plaintextServer.wantRemedy("use redis://"), plaintextErrorReply.wantRemedy("use redis://"),
	},
	"`certificate signed by unknown authority`":     {tlsRequest("", "").wantRemedy("set tls_ca")},
	"`certificate is valid for …, not …`":           {tlsRequest("", "tls_ca=CA&tls_server_name=other").wantRemedy("set tls_server_name")},
	"`certificate has expired or is not yet valid`": {expiredServerCert.wantRemedy("renew the server's certificate")},
	"`certificate required`":                        {tlsRequest("certificate required", "tls_ca=CA").wantRemedy("set tls_cert and tls_key")},
	"`bad certificate`, `expired certificate`, `unsupported certificate`, `unknown certificate authority`, `error decrypting message`": {
		badClientCert("bad certificate", notYetValid).wantRemedy("set tls_cert to a valid client certificate"),
		badClientCert("expired certificate", expired).wantRemedy("set tls_cert to a valid client certificate"),
		badClientCert("unsupported certificate", serverUsage).wantRemedy("set tls_cert to a valid client certificate"),
		badClientCert("unknown certificate authority", unknownCA).wantRemedy("set tls_cert to a valid client certificate"),
		badClientCert("error decrypting message", impostorCA).wantRemedy("set tls_cert to a valid client certificate"),
	},
	"`handshake failure`, `protocol version not supported`": {
		tlsRestrictedTo("TLSv1.2", "ECDHE-ECDSA-AES256-CCM").wantRemedy("TLS 1.2 or newer"),
		tlsRestrictedTo("TLSv1.1", "ALL:@SECLEVEL=0").wantRemedy("TLS 1.2 or newer"),
	},
	"`unrecognized name`": {unknownServerName.wantRemedy("set tls_server_name")},

	"`i/o timeout`, `context deadline exceeded`": {stoppedAfterConnect, expiredContext},
	"`EOF`, `connection reset`, `broken pipe`":   {closedDuringRequest, resetDuringRequest, closedWhileSending},
}

// soakOnly lists the error texts that only the soak produces.
var soakOnly = []string{
	// These need a network namespace.
	"DENIED", "no route to host",
	// These move a slot of the shared cluster.
	"MOVED", "ASK", "TRYAGAIN",
	// These race with a connection reset, so not every connection sees them.
	"first record does not look like a TLS handshake", "certificate required", "bad certificate", "expired certificate",
	"unsupported certificate", "unknown certificate authority", "error decrypting message", "broken pipe",
}

// wantKinds maps a section heading, or else a row's second cell, to the expected errors.
var wantKinds = map[string][]error{
	"yes":                   {driver.ErrRefused, driver.ErrTemporary},
	"no":                    {driver.ErrRefused},
	"no, `ErrKind`":         {driver.ErrKind},
	"as `ErrNotReplicated`": {driver.ErrNotReplicated},
	"outcome unknown":       {driver.ErrUnknown},
	"Connection failures":   {driver.ErrUnavailable},
	"Missing replies":       {driver.ErrUnknown},
}

// Every message in README.md can be produced, by a real failure where
// the server is available, and is classified as documented.
func TestErrorMap(t *testing.T) {
	t.Parallel()
	doc, err := os.ReadFile("README.md")
	if err != nil {
		t.Fatal(err)
	}
	rows := map[string]bool{}
	for _, section := range strings.Split(string(doc), "\n## ")[1:] {
		heading, body, _ := strings.Cut(section, "\n")
		for line := range strings.Lines(body) {
			cells := strings.Split(strings.Trim(line, "| \n"), " | ")
			if !strings.HasPrefix(line, "| ") || cells[0] == "Message" || cells[0] == "---" {
				continue
			}
			want := wantKinds[heading]
			if want == nil {
				want = wantKinds[cells[1]]
			}
			if want == nil {
				t.Errorf("row %s has the unknown classification %q", cells[0], cells[1])
			}
			rows[cells[0]] = true
			runScenarios(t, cells[0], want)
		}
	}
	for row := range scenarios {
		if !rows[row] {
			t.Errorf("README.md has no row %s", row)
		}
	}
}

// runScenarios runs the scenarios of one row.
func runScenarios(t *testing.T, row string, want []error) {
	t.Helper()
	var texts []string
	for _, quoted := range regexp.MustCompile("`([^`]+[^`/])`").FindAllStringSubmatch(row, -1) { // skips URL schemes
		texts = append(texts, quoted[1])
	}
	if len(texts) == 0 {
		texts = []string{""}
	}
	if n := len(scenarios[row]); n != len(texts) {
		t.Errorf("%s has %d scenarios, want %d", row, n, len(texts))
		return
	}
	for i, text := range texts {
		if !testutil.Soak && slices.Contains(soakOnly, text) {
			continue
		}
		name := regexp.MustCompile(`\W+`).ReplaceAllString(cmp.Or(text, row), "-") // usable with -run
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for _, err := range scenarios[row][i](t) {
				for _, kind := range []error{
					driver.ErrRefused, driver.ErrTemporary, driver.ErrKind, driver.ErrNotReplicated, driver.ErrUnavailable, driver.ErrUnknown,
				} {
					if errors.Is(err, kind) != slices.Contains(want, kind) {
						t.Errorf("got %v, want %v", err, want)
					}
				}
				if !contains(err, strings.Split(text, "…")...) {
					t.Errorf("got %v, want it to contain %q", err, text)
				}
			}
		})
	}
}

// protectedMode connects to a server without a password from a non-loopback address.
func protectedMode(t *testing.T) []error {
	if !redistest.Isolated(t) {
		return nil
	}
	redistest.SetUpLoopback(t)
	const externalIP = "192.0.2.1" // reserved for examples
	ip(t, "addr", "add", externalIP+"/32", "dev", "lo")
	s := redistest.Start(t, redistest.Spec{Args: []string{"--bind", "127.0.0.1", externalIP}})
	_, port, _ := net.SplitHostPort(s.Addr())
	return retryUntil(t, "DENIED", "redis://"+externalIP+":"+port)
}

// noRoute connects to an unreachable address in a private network namespace.
func noRoute(t *testing.T) []error {
	if !redistest.Isolated(t) {
		return nil
	}
	redistest.SetUpLoopback(t)
	ip(t, "route", "add", "unreachable", "192.0.2.1")
	return requestTo("redis://192.0.2.1")(t)
}

func ip(t *testing.T, args ...string) {
	t.Helper()
	if out, err := exec.Command("ip", args...).CombinedOutput(); err != nil {
		t.Fatalf("ip %q: %v: %s", args, err, out)
	}
}

// socketDenied connects to a socket without permission to use it.
var socketDenied scenario = func(t *testing.T) []error {
	s := redistest.Start(t, redistest.Spec{Unix: true})
	if err := os.Chmod(s.Socket(), 0); err != nil {
		t.Fatal(err)
	}
	config, err := redisurl.Parse(s.URL(), noEnv)
	if err != nil {
		t.Fatal(err)
	}
	config.Redis.Dialer = func(ctx context.Context, network, addr string) (net.Conn, error) {
		runtime.LockOSThread() // root can open any socket, so change this thread's user
		defer runtime.UnlockOSThread()
		if root, err := unix.SetfsuidRetUid(1); err == nil {
			defer unix.Setfsuid(root)
		}
		return new(net.Dialer).DialContext(ctx, network, addr)
	}
	rdb := dial.NewClient(config.Redis, time.Minute)
	defer rdb.Close()
	return []error{classify(appendInScript(t.Context(), rdb))}
}
