//go:build soak

package stores

import (
	"crypto/tls"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/k8stest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func init() { all = append(all, kubernetes) }

var kubernetes = Store{
	Name: "kubernetes", traits: Conditional,
	Bounds:         Bounds{DeadWaiter: 3 * time.Second, DeadFairWaiter: 32 * time.Second, Listed: 30 * time.Second, LateExpiry: 3 * time.Second, IdleGoroutines: 5, Slowdown: 10},
	Exempt:         conditionalExempt,
	BadCertificate: holdfast.ErrUnavailable,
	TLSAdvice:      "use https://",
	SecretFiles: []SecretFile{
		{Name: "token", content: "token: SECRET"},
		{Name: "tokenFile", content: "tokenFile: token"},
		{Name: "oidc", content: "auth-provider: {name: oidc, config: {client-id: c, id-token: SECRET}}"},
	},

	share: func(tb testing.TB) string { return k8stest.Shared(tb).URL(tb) },
	start: startKubernetes, erase: deleteLeases, refuse: throttleKubernetes, rotate: rotateToken,
	faults: serverFaults(single).with(faults{
		EmptyRestart: Trial{Loses: true}.on(single, wipeKubernetes),
		MissingPeers: Trial{Finding: "etcd"}.on(single, func(_ testing.TB, d Deployment) { d.Servers[0].(*k8stest.Server).Etcd.Kill() }),
	}),
	lacks: because(map[string][]Fault{
		"API servers have no data and no leader":             {Planned, Unplanned, StaleServer, KilledLeader, FrozenLeader, Switchover, RollingRestart},
		"a restart under load takes over a third of the TTL": {CleanRestart, Downtime},
	}),
}

func startKubernetes(tb testing.TB, o Options) Deployment {
	return oneServer(tb, k8stest.Start(tb, k8stest.Options{Password: o.Password, Defaults: o.Defaults}))
}

func deleteLeases(tb testing.TB, d Deployment) {
	d.Servers[0].(*k8stest.Server).Do(tb, http.MethodDelete, k8stest.Leases(parse(tb, d).Host), "")
}

func throttleKubernetes(tb testing.TB, d Deployment) (string, func(bool)) {
	p := proxyTo("https", d)
	p.Transport = &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	return throttle(tb, d, func(w http.ResponseWriter, r *http.Request) {
		r.Header.Set("Authorization", "Bearer "+d.Servers[0].(*k8stest.Server).AdminToken())
		p.ServeHTTP(w, r)
	}, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Retry-After", "1")
		http.Error(w, "Too many requests, please try again later.", http.StatusTooManyRequests)
	})
}

func wipeKubernetes(tb testing.TB, d Deployment) {
	s := d.Servers[0].(*k8stest.Server)
	s.Kill()
	s.Etcd.Wipe()
	s.Etcd.Restart()
	s.Restart()
	s.Do(tb, http.MethodPost, "/api/v1/namespaces", "metadata: {name: "+parse(tb, d).Host+"}")
}

// rotateToken replaces a service account. The file's content is the user in a kubeconfig.
func rotateToken(tb testing.TB, store Store, f SecretFile) Trial {
	store.skipUnlessSelected(tb)
	s := k8stest.Shared(tb)
	namespace, dir := s.Namespace(tb), tb.TempDir()
	save := func(account string) string {
		s.Kubectl(tb, "", "-n", namespace, "create", "serviceaccount", account)
		s.Grant(tb, namespace, "system:serviceaccount:"+namespace+":"+account, "get", "create", "update")
		token := strings.TrimSpace(s.Kubectl(tb, "", "-n", namespace, "create", "token", account))
		servertest.WriteFile(tb, dir, "token", token)
		return k8stest.WriteKubeconfig(tb, dir, s.Cluster(), strings.Replace(f.content, "SECRET", token, 1))
	}
	return Trial{Store: store, URL: s.URLFor(namespace, save("old")), Inject: func() {
		s.Kubectl(tb, "", "-n", namespace, "delete", "rolebindings", "--all")
		save("new")
	}}
}
