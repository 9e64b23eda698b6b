// Package k8stest runs real Kubernetes API servers for tests, each on its own etcd.
//
// The server program is kube-apiserver, or the one that the environment variable
// HOLDFAST_KUBERNETES_SERVER names. There are no controllers and no nodes.
package k8stest

import (
	"crypto/rand"
	"net/http"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/etcdserver"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// User is the unprivileged user of a server with a password.
const User = "app"

// Options configures a server. With the zero value, URLs have an administrator's token.
type Options struct {
	Durable  bool   // etcd syncs each write to disk; the data survives Kill either way
	Defaults bool   // etcd keeps its own settings, as the API server always does
	Password string // the token of User, who may use only the Leases of the namespaces that URL returns
}

// A Server is one kube-apiserver process. Its Certificates identify the user "localhost".
type Server struct {
	servertest.Node
	servertest.Certificates
	Etcd *etcdserver.Server

	client                  *http.Client
	adminToken              string
	adminConfig, userConfig string // paths of kubeconfig files; the second needs a password
}

// Start starts a server and waits until it is ready. It is killed when the test ends.
func Start(tb testing.TB, o Options) *Server {
	tb.Helper()
	program := servertest.Program(tb, "HOLDFAST_KUBERNETES_SERVER", "kube-apiserver")
	dir, addr := servertest.Dir(tb), servertest.Addr(tb)
	s := &Server{
		Certificates: servertest.NewCertificates(tb, dir),
		Etcd:         etcdserver.Start(tb, etcdserver.Options{Durable: o.Durable, Defaults: o.Defaults}),
		adminToken:   rand.Text(),
	}
	config, err := s.TLSConfig()
	servertest.Check(tb, err)
	config.Certificates = nil
	s.client = &http.Client{Timeout: testutil.Timeout, Transport: &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}}
	tokens := []string{s.adminToken + ",admin,1,system:masters"}
	if o.Password != "" {
		tokens = append(tokens, `"`+strings.ReplaceAll(o.Password, `"`, `""`)+`",`+User+",2")
	}
	s.Node = servertest.StartNode(tb, addr, &servertest.Process{
		Path: program, Dir: dir,
		Args: []string{
			"--etcd-servers=http://" + s.Etcd.Addr(),
			"--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--secure-port=" + servertest.Port(addr),
			"--tls-cert-file=" + s.CertFile(), "--tls-private-key-file=" + s.KeyFile(), "--client-ca-file=" + s.CAFile(),
			"--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.0.0.0/24",
			"--authorization-mode=RBAC", "--token-auth-file=" + servertest.WriteFile(tb, dir, "tokens", tokens...),
			"--service-account-issuer=https://" + addr,
			"--service-account-key-file=" + s.CertFile(), "--service-account-signing-key-file=" + s.KeyFile(),
		},
		Ready: func() error {
			_, err := s.send(http.MethodGet, "https://"+addr+"/readyz", "")
			return err
		},
	})
	s.adminConfig = s.Kubeconfig(tb, s.adminToken)
	if o.Password != "" {
		s.userConfig = s.Kubeconfig(tb, o.Password)
	}
	return s
}

var shared = servertest.Once(func(tb testing.TB) *Server { return Start(tb, Options{}) })

// Shared returns a default server that all tests in the process share. Tests must not
// kill or freeze it.
func Shared(tb testing.TB) *Server {
	tb.Helper()
	return shared(tb)
}
