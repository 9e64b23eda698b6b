package pgtest

import (
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// StartPgpool starts Pgpool-II in front of r and its primary. It balances all reads to r. A role
// can connect only if both servers have it.
func (r *Replica) StartPgpool(tb testing.TB) servertest.Node {
	tb.Helper()
	path := servertest.Program(tb, "HOLDFAST_PGPOOL", "pgpool", "/usr/sbin/pgpool")
	dir, addr := servertest.Dir(tb), servertest.Addr(tb)
	config := servertest.WriteFile(tb, dir, "pgpool.conf",
		"backend_clustering_mode = 'streaming_replication'", "load_balance_mode = on",
		"listen_addresses = '127.0.0.1'", "port = "+servertest.Port(addr), "pcp_listen_addresses = ''",
		"socket_dir = "+quote(dir), "pcp_socket_dir = "+quote(dir), "logdir = "+quote(dir), "pid_file_name = "+quote(dir+"/pid"),
		"backend_hostname0 = '127.0.0.1'", "backend_port0 = "+servertest.Port(r.primary.Addr()), "backend_weight0 = 0",
		"backend_hostname1 = '127.0.0.1'", "backend_port1 = "+servertest.Port(r.Addr()), "backend_weight1 = 1",
		"sr_check_user = 'postgres'", "failover_on_backend_error = off", "pool_passwd = ''",
		"num_init_children = 100", "max_pool = 1",
	)
	return servertest.StartNode(tb, addr, &servertest.Process{
		Path: path, Args: []string{"-n", "-f", config, "-F", servertest.WriteFile(tb, dir, "pcp.conf")}, Dir: dir, Unprivileged: true, Forks: true,
		Ready: func() error {
			_, err := query(adminURL(addr), "SELECT 1")
			return err
		},
	})
}
