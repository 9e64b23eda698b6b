package s3test

import (
	"net"
	"os"
	"path/filepath"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// ceph starts one monitor and one OSD that keeps its data in memory, and makes p their gateway.
func (s *Server) ceph(tb testing.TB, p *servertest.Process) {
	p.Path = servertest.Program(tb, "HOLDFAST_CEPH_SERVER", "radosgw")
	const cluster, osd = "6f1c7a52-0000-4000-8000-000000000001", "6f1c7a52-0000-4000-8000-000000000002"
	monitor := servertest.Addr(tb)
	host, _, _ := net.SplitHostPort(monitor)
	p.Env = append(p.Env, "CEPH_CONF="+servertest.WriteFile(tb, p.Dir, "ceph.conf", "[global]",
		"fsid = "+cluster, "mon host = [v2:"+monitor+"]", "ms bind msgr1 = false",
		"auth cluster required = none", "auth service required = none", "auth client required = none",
		"ms mon client mode = crc", "keyring = "+os.DevNull, "admin socket =", "log file =", "mon cluster log file =",
		"run dir = "+p.Dir, "crash dir = "+p.Dir, "mon data = "+p.Dir+"/mon", "osd data = "+p.Dir+"/osd", "rgw data = "+p.Dir,
		"mon data avail crit = 0", "paxos propose interval = 0.05", "osd objectstore = memstore", "osd crush chooseleaf type = 0",
		"osd pool default size = 1", "osd pool default pg num = 1", "osd pool default pg autoscale mode = off",
		"rgw frontends = beast tcp_nodelay=1 endpoint="+s.addr, "rgw thread pool size = 64", "rgw dns name = localhost",
		"[osd]", "public addr = "+host, "cluster addr = "+host, ""))
	tool := func(name string, args ...string) *servertest.Process {
		return &servertest.Process{Path: filepath.Join(filepath.Dir(p.Path), name), Args: args, Env: p.Env, Dir: servertest.Dir(tb)}
	}
	run := func(name string, args ...string) { servertest.Check(tb, tool(name, args...).Run()) }

	run("monmaptool", "--create", "--fsid", cluster, "--addv", "a", "[v2:"+monitor+"]", p.Dir+"/monmap")
	run("ceph-mon", "--id", "a", "--mkfs", "--monmap", p.Dir+"/monmap")
	servertest.Check(tb, servertest.Start(tb, tool("ceph-mon", "--id", "a", "-f")).Await(func() error { return servertest.Listening(monitor) }))
	run("ceph", "osd", "new", osd)
	servertest.Check(tb, os.Mkdir(p.Dir+"/osd", 0o700))
	run("ceph-osd", "--id", "0", "--mkfs", "--osd-uuid", osd)
	servertest.Start(tb, tool("ceph-osd", "--id", "0", "-f"))
	for _, user := range []string{User, Guest} {
		run("radosgw-admin", "user", "create", "--uid", user, "--display-name", user, "--access-key", user, "--secret", s.password)
	}
	p.Args = []string{"-f"}
}
