// Package mongotest runs real MongoDB servers for tests and injects faults into them.
//
// The server program is mongod, or the one that the environment variable
// HOLDFAST_MONGODB_SERVER names.
package mongotest

import (
	"cmp"
	"os"
	"testing"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// User is the unprivileged user of a server with a password.
const User = "app"

const setName = "rs"

// Options configures a server. The zero value is a replica set with one member.
type Options struct {
	Standalone bool          // no replica set, and so no change streams
	TLS        bool          // require TLS and a client certificate; not for an ensemble
	Password   string        // of root and of User, who may read and write all databases; not for an ensemble
	Arbiter    bool          // the last server of an ensemble has no data
	Election   time.Duration // the election timeout; the default is 2 s, and MongoDB's own is 10 s
	Args       []string      // extra arguments

	// Defaults keeps MongoDB's own settings for replication, in place of Election. An ensemble then
	// has no proxies, and cannot isolate a server.
	Defaults bool
}

// A Server is one MongoDB process.
type Server struct {
	servertest.Certificates // set if Options.TLS is

	tb      testing.TB
	options Options
	addr    string
	process *servertest.Process
}

// Start starts a server and waits until it accepts writes. It is killed when the test ends.
func Start(tb testing.TB, o Options) *Server {
	tb.Helper()
	s := newServer(tb, o)
	s.Restart()
	if !o.Standalone {
		s.initiate(s)
	}
	s.process.Ready = func() error { return s.is(primary) }
	servertest.Check(tb, s.process.Await(s.process.Ready))
	if o.Password != "" {
		// A local client needs no password to create the first user.
		_, err := s.runAnonymously(command("createUser", "root", bson.M{"pwd": o.Password, "roles": bson.A{"root"}}))
		servertest.Check(tb, err)
		s.Admin("createUser", User, bson.M{"pwd": o.Password, "roles": bson.A{"readWriteAnyDatabase"}})
	}
	return s
}

var shared = servertest.Once(func(tb testing.TB) *Server { return Start(tb, Options{}) })

// Shared returns a default server that all tests in the process share. Tests must not
// kill or freeze it.
func Shared(tb testing.TB) *Server {
	tb.Helper()
	s := *shared(tb)
	s.tb = tb
	return &s
}

// StartRouter starts a sharded cluster with one shard, and returns its router. That needs
// MongoDB 8.0 and the program mongos, or the one that HOLDFAST_MONGODB_ROUTER names.
func StartRouter(tb testing.TB) *Server {
	tb.Helper()
	program := servertest.Program(tb, "HOLDFAST_MONGODB_ROUTER", "mongos")
	config := Start(tb, Options{Args: []string{"--configsvr"}})
	s := &Server{tb: tb, addr: servertest.Addr(tb)}
	s.process = servertest.Start(tb, &servertest.Process{
		Path: program, Dir: servertest.Dir(tb), Ready: func() error { return s.is(primary) },
		Args: append(commonArgs(s.addr), "--configdb="+setName+"/"+config.addr),
	})
	s.Admin("transitionFromDedicatedConfigServer", 1, nil)
	return s
}

func commonArgs(addr string) []string {
	return []string{
		"--bind_ip=127.0.0.1", "--port=" + servertest.Port(addr), "--nounixsocket", "--quiet",
		"--setParameter=diagnosticDataCollectionEnabled=false",
	}
}

// newServer configures a server without starting it.
func newServer(tb testing.TB, o Options) *Server {
	tb.Helper()
	program := servertest.Program(tb, "HOLDFAST_MONGODB_SERVER", "mongod")
	dir, addr := servertest.Dir(tb), servertest.Addr(tb)
	s := &Server{tb: tb, options: o, addr: addr}
	args := append(commonArgs(addr), "--dbpath=.", "--wiredTigerCacheSizeGB=0.25")
	if !o.Standalone {
		args = append(args, "--replSet="+setName)
		if !o.Defaults {
			args = append(args, "--oplogSize=128")
		}
	}
	if o.Password != "" {
		keyFile := servertest.WriteFile(tb, dir, "members.key", "onlyfortests")
		servertest.Check(tb, os.Chmod(keyFile, 0o600))
		args = append(args, "--auth", "--keyFile="+keyFile)
	}
	if o.TLS {
		s.Certificates = servertest.NewCertificates(tb, servertest.Dir(tb))
		args = append(args, "--tlsMode=requireTLS", "--tlsCAFile="+s.CAFile(), "--tlsCertificateKeyFile="+s.PairFile())
	}
	s.process = &servertest.Process{Path: program, Args: append(args, o.Args...), Dir: dir, Ready: func() error { return servertest.Listening(addr) }}
	tb.Cleanup(s.Kill)
	return s
}

func (s *Server) initiate(members ...*Server) {
	var list bson.A
	for i, m := range members {
		list = append(list, bson.M{"_id": i, "host": m.addr, "arbiterOnly": s.options.Arbiter && i == ensembleSize-1})
	}
	config := bson.M{"_id": setName, "members": list}
	if !s.options.Defaults {
		election := cmp.Or(s.options.Election, 2*time.Second)
		config["settings"] = bson.M{
			"electionTimeoutMillis": election.Milliseconds(), "heartbeatIntervalMillis": 500,
			"heartbeatTimeoutSecs": max(1, int(election.Seconds())), // A new primary waits this long for a silent member.
		}
	}
	_, err := s.runAnonymously(command("replSetInitiate", config, nil))
	servertest.Check(s.tb, err)
}

// PairFile writes the certificate and its key to one file, as MongoDB expects, and returns its path.
func (s *Server) PairFile() string {
	cert, err := os.ReadFile(s.CertFile())
	servertest.Check(s.tb, err)
	key, err := os.ReadFile(s.KeyFile())
	servertest.Check(s.tb, err)
	return servertest.WriteFile(s.tb, s.Dir, "pair.pem", string(cert), string(key))
}

// Addr returns the address for clients.
func (s *Server) Addr() string { return s.addr }

// Pid returns the server's process ID.
func (s *Server) Pid() int { return s.process.Pid() }

// Log returns the server's output since its last start.
func (s *Server) Log() string { return s.process.Log() }

// Kill simulates a crash and waits for the process to exit.
func (s *Server) Kill() { s.process.Kill() }

// Stop shuts the server down cleanly and waits for the process to exit.
func (s *Server) Stop() { servertest.Check(s.tb, s.process.Stop()) }

// Restart kills the server if it is running, and starts it with the same address and
// data. For a member of an ensemble it does not wait for an election; see [Ensemble.Wait].
func (s *Server) Restart() { servertest.Check(s.tb, s.process.Start()) }

// Freeze suspends the process. The kernel still accepts connections for it.
func (s *Server) Freeze() { servertest.Check(s.tb, s.process.Freeze()) }

// Thaw resumes the process after Freeze.
func (s *Server) Thaw() { servertest.Check(s.tb, s.process.Thaw()) }
