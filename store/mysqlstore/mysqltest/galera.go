package mysqltest

import (
	"os"
	"slices"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

const galeraProvider = "/usr/lib/galera/libgalera_smm.so"

// StartGalera starts a Galera cluster of one node. It skips the test unless the server is MariaDB.
func StartGalera(tb testing.TB, opts Options) *Server {
	tb.Helper()
	return startGaleraNode(tb, opts, servertest.Addr(tb), "")
}

// StartGaleraPair is like StartGalera for a cluster of two nodes.
func StartGaleraPair(tb testing.TB) (first, second *Server) {
	tb.Helper()
	addr := servertest.Addr(tb)
	first = startGaleraNode(tb, Options{}, addr, "")
	first.Exec(tb, "DROP USER app") // The second node creates it again, on both.
	status := func(name string) string {
		return first.Exec(tb, "SELECT variable_value FROM information_schema.global_status WHERE variable_name = '"+name+"'")
	}
	// Both nodes are empty, so the second can claim the state of the first without a copy.
	dir, uuid, seqno := tb.TempDir(), status("wsrep_local_state_uuid"), status("wsrep_last_committed")
	servertest.WriteFile(tb, dir, "grastate.dat", "version: 2.1", "uuid: "+uuid, "seqno: "+seqno)
	state := []string{"wsrep-data-home-dir=" + dir, "wsrep-start-position=" + uuid + ":" + seqno}
	return first, startGaleraNode(tb, Options{Settings: state}, servertest.Addr(tb), addr)
}

// startGaleraNode starts an empty node that listens for its peers at addr.
func startGaleraNode(tb testing.TB, opts Options, addr, peer string) *Server {
	tb.Helper()
	if !installed(tb).mariaDB {
		tb.Skip("not applicable: MySQL does not include Galera")
	}
	if _, err := os.Stat(galeraProvider); err != nil {
		testutil.Missing(tb, "galera-4")
	}
	opts.Settings = append(slices.Clone(opts.Settings),
		"wsrep-on=ON", "wsrep-provider="+galeraProvider, "binlog-format=ROW", "wsrep-sst-method=skip",
		"wsrep-cluster-address=gcomm://"+peer, "wsrep-node-address="+addr, "wsrep-sst-receive-address="+servertest.Addr(tb),
		"wsrep-provider-options=gcache.size=16M;gmcast.listen_addr=tcp://"+addr+";ist.recv_addr="+servertest.Addr(tb),
	)
	return Start(tb, opts)
}
