//go:build soak && linux

package clients

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/logging"

	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// go-redis would log each connection that a proxy refuses.
func init() { logging.Disable() }

// A setup describes a Sentinel group. What it leaves out has the servers' defaults.
type setup struct {
	downAfter time.Duration
	replicas  int
	// advised applies all of the doctor's remedies, and makes a full copy take 15 s.
	advised bool
}

// A deployment is a running group, and a site with its Sentinel URL.
type deployment struct {
	*site
	group *redistest.Group
	query string // of all URLs
}

func deploy(t *testing.T, c setup) *deployment {
	stores.SkipUnlessSelected(t, "redis")
	d := &deployment{group: redistest.StartGroup(t, redistest.Spec{Defaults: true, Replicas: c.replicas})}
	for _, s := range d.group.Sentinels {
		s.Do("SENTINEL", "SET", redistest.GroupName, "down-after-milliseconds", cmp.Or(c.downAfter, 30*time.Second).Milliseconds())
	}
	if c.advised {
		d.query = "?replicas=1"
		d.applyRemedies()
		d.slowDownCopies(t)
	}
	d.site = commandSite(t, d.group.URL()+d.query)
	return d
}

// commandSite returns a site that has the command, but not the Node client.
func commandSite(t *testing.T, url string) *site {
	return siteAt(t, url, root, filepath.Dir(servertest.Command(t)))
}

func (d *deployment) applyRemedies() {
	for _, s := range d.group.Servers {
		s.Do("CONFIG", "SET", "appendonly", "yes")
		s.Do("CONFIG", "SET", "min-replicas-to-write", 1)
	}
}

func (d *deployment) slowDownCopies(t *testing.T) {
	for _, s := range d.group.Servers {
		eventually(t, "the append-only file is written", func() bool {
			return info(s, "aof_rewrite_in_progress") == "0" && info(s, "aof_rewrite_scheduled") == "0"
		})
		s.Do("CONFIG", "SET", "rdb-key-save-delay", 15000)
		// A ping forces a full copy if it falls into a failover. By default, one in ten does.
		s.Do("CONFIG", "SET", "repl-ping-replica-period", 1)
	}
	d.group.Servers[0].Do("EVAL", "for i = 1, 1000 do redis.call('SET', 'data:' .. i, 'x') end", 0)
}

// info returns a field of INFO.
func info(s *redistest.Server, field string) string {
	_, rest, _ := strings.Cut(s.Do("INFO").(string), "\n"+field+":")
	value, _, _ := strings.Cut(rest, "\r")
	return value
}

// setPriority sets the priority of a replica, and waits until the first sentinel knows it.
func (d *deployment) setPriority(replica *redistest.Server, priority string) {
	replica.Do("CONFIG", "SET", "replica-priority", priority)
	eventually(d, "the sentinel knows the priority", func() bool {
		for _, reply := range d.group.Sentinels[0].Do("SENTINEL", "REPLICAS", redistest.GroupName).([]any) {
			if r := fields(reply); r["port"] == servertest.Port(replica.Addr()) {
				return r["slave-priority"] == priority
			}
		}
		return false
	})
}

// awaitSuccessor waits until all sentinels name another master, and returns it.
func (d *deployment) awaitSuccessor(old *redistest.Server) (master *redistest.Server) {
	eventually(d, "the sentinels have replaced the master", func() bool {
		master = d.group.Master()
		return master != old
	})
	return master
}

// proxyURL returns the URL for a proxy's address.
func (d *deployment) proxyURL(addr string) string { return "redis://" + addr + d.query }

// startProxy starts HAProxy with the example's configuration, and returns its address.
func (d *deployment) startProxy() string {
	addr := d.launchProxy()
	d.awaitProxy(addr, d.group.Master())
	return addr
}

// launchProxy is startProxy without the wait for the first checks.
// The edits are pairs of a text in the configuration and its replacement.
func (d *deployment) launchProxy(edits ...string) string {
	addr := servertest.Addr(d)
	local := append([]string{"bind :6379", "bind " + addr}, edits...)
	for i, sentinel := range d.group.Sentinels {
		server := servertest.Addr(d) // Nothing listens there.
		if i < len(d.group.Servers) {
			server = d.group.Servers[i].Addr()
		}
		host := fmt.Sprint("10.0.0.", i+1)
		local = append(local, host+":26379", sentinel.Addr(), host+":6379", server,
			host+`\r\n.*\n6379`, `127.0.0.1\r\n.*\n`+servertest.Port(server))
	}
	config := strings.NewReplacer(local...).Replace(readText(d.T, root+"/examples/haproxy/haproxy.cfg"))
	for line := range strings.Lines(config) {
		hasAddress := strings.HasPrefix(line, "  server ") || strings.HasPrefix(line, "  bind ")
		if hasAddress && !strings.Contains(line, " 127.0.0.1:") {
			d.Fatalf("%q is not an address of the test", line)
		}
	}
	servertest.Start(d, &servertest.Process{
		Path: redistest.HAProxy(d), Args: []string{"-db", "-f", servertest.WriteFile(d, d.dir, "haproxy.cfg", config)}, Dir: d.dir,
		Ready: func() error { return servertest.Listening(addr) },
	})
	return addr
}

// awaitProxy waits until a new connection to the proxy reaches master.
func (d *deployment) awaitProxy(addr string, master *redistest.Server) {
	eventually(d, "the proxy leads to the master", func() bool { return serverBehind(d, addr) == master.Addr() })
}

// serverBehind returns the address of the server that a new connection to a proxy reaches, if any.
func serverBehind(tb testing.TB, proxy string) string {
	rdb := redis.NewClient(&redis.Options{Addr: proxy, MaxRetries: -1, DialerRetries: 1})
	defer rdb.Close()
	config, err := rdb.ConfigGet(tb.Context(), "port").Result()
	if err != nil {
		return ""
	}
	return "127.0.0.1:" + config["port"]
}

// documented returns the block of a store's page that has a language and contains a text.
func documented(tb testing.TB, page, language, text string) string {
	content, err := os.ReadFile(root + "/docs/stores/" + page)
	servertest.Check(tb, err)
	for _, block := range fencedBlocks(string(content), language) {
		if strings.Contains(block, text) {
			return block
		}
	}
	tb.Fatalf("docs/stores/%s has no block with %s", page, text)
	return ""
}

// addDocumentedUser creates the user "limited" with the password "secret" on all servers and
// sentinels. It has only the permissions that a page lists for a program.
func (d *deployment) addDocumentedUser(page, program string) {
	add := func(servers []*redistest.Server, block string) {
		command := []any{"ACL", "SETUSER", "limited", "on", ">secret"}
		for _, permission := range redistest.Permissions(d, root+"/"+page, block) {
			command = append(command, permission)
		}
		for _, s := range servers {
			s.Do(command...)
		}
	}
	add(d.group.Servers, program+" on servers")
	add(d.group.Sentinels, program+" on sentinels")
}

// sideBySide runs the cases at once, whatever -parallel allows, because they mostly wait.
func sideBySide[T any](t *testing.T, cases map[string]T, test func(*testing.T, T)) {
	var running stores.Group
	for name, c := range cases {
		running.Run(t, name, func(t *testing.T, started func()) {
			started()
			test(t, c)
		})
	}
	running.Wait()
}
