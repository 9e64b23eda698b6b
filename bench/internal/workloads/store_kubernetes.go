package workloads

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/bench/internal/contestants"
	"github.com/holdfast-go/holdfast/internal/testutil/k8stest"
	"github.com/holdfast-go/holdfast/store/k8sstore"
)

var kubernetesStore = Store{Name: "kubernetes", Title: "Kubernetes", start: func(tb testing.TB) deployment {
	s := k8stest.Start(tb, k8stest.Options{Durable: true})
	_, about, _ := strings.Cut(s.Kubectl(tb, "", "get", "--raw", "/version"), "gitVersion")
	return deployment{url: s.URL, version: "Kubernetes " + contestants.VersionIn(about), rig: func(t *trial) writeRig { return kubernetesRig(t, s) }}
}}

func kubernetesRig(t *trial, s *k8stest.Server) writeRig {
	config, err := s.TLSConfig()
	t.check(err)
	config.Certificates = nil
	transport := &countingTransport{Transport: http.Transport{TLSClientConfig: config, ForceAttemptHTTP2: true}, token: s.AdminToken()}
	t.Cleanup(transport.CloseIdleConnections)
	server, namespace := "https://"+s.Addr(), s.Namespace(t)
	client, err := k8sstore.New(&http.Client{Transport: transport}, server, namespace, nil)
	t.check(err)
	var lease struct {
		Metadata struct{ ResourceVersion string }
	}
	return writeRig{client, func(holder string) {
		body := fmt.Sprintf(`{"metadata":{"name":"bare","resourceVersion":%q},"spec":{"holderIdentity":%q}}`, lease.Metadata.ResourceVersion, holder)
		r, err := http.NewRequestWithContext(t.ctx, http.MethodPut, server+k8stest.Leases(namespace)+"/bare", strings.NewReader(body))
		t.check(err)
		r.Header.Set("Content-Type", "application/json")
		_, reply, err := transport.send(r)
		t.check(err)
		t.check(json.Unmarshal(reply, &lease))
	}, &transport.requests}
}
