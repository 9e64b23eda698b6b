//go:build linux || darwin || freebsd

package urls

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

func startQuorum(t *testing.T, spec redistest.Spec) (servers []*redistest.Server, hosts string) {
	for range 3 {
		s := redistest.Start(t, spec)
		servers, hosts = append(servers, s), hosts+","+s.Addr()
	}
	return servers, hosts[1:]
}

// setPassword gives the user app a new password and closes its connections.
func setPassword(password string, servers ...*redistest.Server) {
	for _, s := range servers {
		s.Do("ACL", "SETUSER", "app", "on", "resetpass", ">"+password, "~*", "&*", "+@all")
		s.Do("CLIENT", "KILL", "USER", "app")
	}
}

// reconnect waits for a successful request. The first may meet a closed connection.
func reconnect(t *testing.T, c *holdfast.Client) {
	t.Helper()
	testutil.Eventually(t, "the client has reconnected", func() bool { return c.Ping(t.Context()) == nil })
}

func TestPasswordRotation(t *testing.T) {
	t.Run("server", func(t *testing.T) {
		s := redistest.Start(t, redistest.Spec{})
		rotatePassword(t, "redis://app@"+s.Addr()+"/1?", []*redistest.Server{s}, nil)
	})
	t.Run("cluster", func(t *testing.T) {
		c := redistest.StartCluster(t, redistest.Spec{})
		rotatePassword(t, "redis+cluster://app@"+c.Addrs()[0]+"?", c.Nodes, nil)
	})
	t.Run("quorum", func(t *testing.T) {
		servers, hosts := startQuorum(t, redistest.Spec{})
		rotatePassword(t, "redlock://app@"+hosts+"?quarantine=off", servers, nil)
	})
	t.Run("sentinel", func(t *testing.T) {
		g := redistest.StartGroup(t, redistest.Spec{Password: "other"})
		rotatePassword(t, "redis+sentinel://app@"+g.Sentinels[0].Addr()+"/mymaster?", g.Servers, g.Sentinels)
	})
}

// rotatePassword changes the passwords while one client holds a lock and another waits.
func rotatePassword(t *testing.T, url string, servers, sentinels []*redistest.Server) {
	file, sentinelFile := tempFile(t, ""), tempFile(t, "")
	if url += "&password_file=" + file; sentinels != nil {
		url += "&sentinel_user=app&sentinel_password_file=" + sentinelFile
	}
	rotate := func(password string) {
		writeFile(t, sentinelFile, "sentinel-"+password+"\n")
		setPassword("sentinel-"+password, sentinels...)
		writeFile(t, file, password+"\n")
		setPassword(password, servers...)
	}
	subscribed := func() bool {
		return slices.ContainsFunc(servers, func(s *redistest.Server) bool {
			return strings.Contains(s.Do("CLIENT", "LIST", "TYPE", "pubsub").(string), "user=app")
		})
	}
	rotate("one")
	holder, waiter := open(t, url), open(t, url)
	lease, err := mutex(holder, "job").Lock(t.Context())
	must(t, err)
	granted := make(chan error, 1)
	go func() {
		lease, err := mutex(waiter, "job").Lock(t.Context())
		if err == nil {
			err = lease.Unlock()
		}
		granted <- err
	}()
	testutil.Eventually(t, "a client has subscribed", subscribed)
	rotate("two ") // The space makes the client try a second candidate.
	testutil.Eventually(t, "a client has subscribed again", subscribed)
	reconnect(t, holder)
	must(t, lease.Unlock())
	must(t, testutil.Receive(t, "the waiter's result", granted))
}

func TestPasswordFileIsBeingReplaced(t *testing.T) {
	s, file := redistest.Start(t, redistest.Spec{Password: "other"}), tempFile(t, "one")
	setPassword("one", s)
	t.Chdir(filepath.Dir(file))
	c := open(t, "redis://app@"+s.Addr()+"?password_file=file")
	t.Chdir(t.TempDir())
	must(t, os.Remove(file))
	setPassword("one", s)
	reconnect(t, c)
	for _, step := range []struct{ file, server string }{{"", "one"}, {"tw", "one"}, {"two", "one"}, {"two", "two"}} {
		writeFile(t, file, step.file)
		setPassword(step.server, s)
		reconnect(t, c)
	}
}

func TestCertificateRotation(t *testing.T) {
	s, other := redistest.Start(t, redistest.Spec{TLS: true}), redistest.Start(t, redistest.Spec{TLS: true})
	type files struct{ ca, cert, key string }
	right := files{readFile(t, s.CAFile()), readFile(t, s.CertFile()), readFile(t, s.KeyFile())}
	wrong := files{readFile(t, other.CAFile()), readFile(t, other.CertFile()), readFile(t, other.KeyFile())}
	for name, test := range map[string]struct {
		before, after files
		params, err   string
	}{
		"replaced":        {before: wrong, after: right},
		"empty":           {before: right},
		"key not yet":     {before: right, after: files{right.ca, wrong.cert, right.key}},
		"half a bundle":   {before: right, after: files{wrong.ca + right.ca[:100], right.cert, right.key}},
		"CA withdrawn":    {before: right, after: files{wrong.ca, right.cert, right.key}, err: "unknown authority"},
		"name is checked": {before: wrong, after: right, params: "&tls_server_name=else", err: "not else"},
	} {
		t.Run(name, func(t *testing.T) {
			ca, cert, key := tempFile(t, test.before.ca), tempFile(t, test.before.cert), tempFile(t, test.before.key)
			c := openLater(t, tlsURL(s, ca, cert, key)+test.params)
			writeFile(t, ca, test.after.ca)
			writeFile(t, cert, test.after.cert)
			writeFile(t, key, test.after.key)
			if err := c.Ping(t.Context()); (err == nil) != (test.err == "") || err != nil && !strings.Contains(err.Error(), test.err) {
				t.Errorf("Ping: %v, want %q", err, test.err)
			}
		})
	}
}
