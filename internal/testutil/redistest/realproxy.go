package redistest

import (
	"bytes"
	"embed"
	"net"
	"os"
	"path/filepath"
	"testing"
	"text/template"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

//go:embed config
var proxyConfigs embed.FS

// StartEnvoy starts Envoy's Redis proxy, which spreads keys over the servers, and
// returns its address.
func StartEnvoy(tb testing.TB, servers ...*Server) string {
	tb.Helper()
	return startRealProxy(tb, "envoy.yaml", servers, "envoy", "--concurrency", "1", "--disable-hot-restart", "-l", "error", "-c")
}

// StartHAProxy starts HAProxy in TCP mode and returns its address. Connections go
// to any server that calls itself a master, and are closed when it stops doing so.
func StartHAProxy(tb testing.TB, servers ...*Server) string {
	tb.Helper()
	return startRealProxy(tb, "haproxy.cfg", servers, HAProxy(tb), "-db", "-f")
}

// HAProxy returns the path of that program.
func HAProxy(tb testing.TB) string {
	tb.Helper()
	return servertest.Program(tb, "HOLDFAST_HAPROXY", "haproxy", "/usr/sbin/haproxy")
}

// startRealProxy runs a command with the path of its configuration as the last
// argument, and waits until it listens.
func startRealProxy(tb testing.TB, configName string, servers []*Server, command string, args ...string) string {
	tb.Helper()
	testutil.NeedCommand(tb, command)
	addr := servertest.Addr(tb)
	path := filepath.Join(tb.TempDir(), configName)
	if err := writeProxyConfig(path, addr, servers); err != nil {
		tb.Fatal(err)
	}
	servertest.Start(tb, &servertest.Process{
		Path: command, Args: append(args, path), Dir: filepath.Dir(path),
		Ready: func() error { return servertest.Listening(addr) },
	})
	return addr
}

// writeProxyConfig fills in the template that has the same file name as path.
func writeProxyConfig(path, addr string, servers []*Server) error {
	var data struct {
		Port        string
		ServerPorts []string
	}
	_, data.Port, _ = net.SplitHostPort(addr)
	for _, s := range servers {
		_, port := s.hostPort()
		data.ServerPorts = append(data.ServerPorts, port)
	}
	var text bytes.Buffer
	if err := template.Must(template.ParseFS(proxyConfigs, "config/"+filepath.Base(path))).Execute(&text, data); err != nil {
		return err
	}
	return os.WriteFile(path, text.Bytes(), 0o600)
}
