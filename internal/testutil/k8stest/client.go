package k8stest

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// URL returns the store URL of a new namespace. Addr is in its parameter server.
func (s *Server) URL(tb testing.TB) string {
	tb.Helper()
	namespace := s.Namespace(tb)
	if s.userConfig != "" {
		s.Grant(tb, namespace, User, "get", "list", "watch", "create", "update", "delete")
	}
	return s.URLFor(namespace, cmp.Or(s.userConfig, s.adminConfig))
}

// URLFor returns the store URL for a namespace and a kubeconfig file.
func (s *Server) URLFor(namespace, kubeconfig string) string {
	return "kubernetes://" + namespace + "?kubeconfig=" + kubeconfig + "&server=https://" + s.Addr()
}

// AdminKubeconfig returns the path of the administrator's kubeconfig file.
func (s *Server) AdminKubeconfig() string { return s.adminConfig }

// AdminToken returns the administrator's bearer token.
func (s *Server) AdminToken() string { return s.adminToken }

// Kubeconfig writes a kubeconfig file with a token, and returns its path.
func (s *Server) Kubeconfig(tb testing.TB, token string) string {
	tb.Helper()
	return WriteKubeconfig(tb, servertest.Dir(tb), s.Cluster(), fmt.Sprintf("token: %q", token))
}

// Cluster returns the server's settings for WriteKubeconfig.
func (s *Server) Cluster() string {
	return fmt.Sprintf("server: %q, certificate-authority: %q", "https://"+s.Addr(), s.CAFile())
}

// WriteKubeconfig writes the file "kubeconfig" with one context, and returns its path. The
// settings of the cluster and the user have the form "name: value, name: value".
func WriteKubeconfig(tb testing.TB, dir, cluster, user string) string {
	tb.Helper()
	return servertest.WriteFile(tb, dir, "kubeconfig",
		"apiVersion: v1", "kind: Config", "current-context: test",
		"contexts: [{name: test, context: {cluster: test, user: test}}]",
		"clusters: [{name: test, cluster: {"+cluster+"}}]",
		"users: [{name: test, user: {"+user+"}}]")
}

// Namespace creates a namespace and returns its name.
func (s *Server) Namespace(tb testing.TB) string {
	tb.Helper()
	name := "test-" + strings.ToLower(rand.Text())
	s.Do(tb, http.MethodPost, "/api/v1/namespaces", "metadata: {name: "+name+"}")
	return name
}

// Grant lets a user apply verbs to the Leases of a namespace.
func (s *Server) Grant(tb testing.TB, namespace, user string, verbs ...string) {
	tb.Helper()
	path, name := "/apis/rbac.authorization.k8s.io/v1/namespaces/"+namespace, servertest.Name()
	s.Do(tb, http.MethodPost, path+"/roles", fmt.Sprintf(
		"metadata: {name: %s}\nrules: [{apiGroups: [coordination.k8s.io], resources: [leases], verbs: [%s]}]", name, strings.Join(verbs, ",")))
	s.Do(tb, http.MethodPost, path+"/rolebindings", fmt.Sprintf(
		"metadata: {name: %s}\nroleRef: {kind: Role, name: %[1]s}\nsubjects: [{kind: User, name: %q}]", name, user))
	s.AwaitRight(tb, namespace, user, verbs[0])
}

// AwaitRight waits until a new right on Leases has reached the server's cache.
func (s *Server) AwaitRight(tb testing.TB, namespace, user, verb string) {
	tb.Helper()
	review := fmt.Sprintf("spec: {user: %q, resourceAttributes: {namespace: %s, verb: %s, group: coordination.k8s.io, resource: leases}}", user, namespace, verb)
	testutil.Eventually(tb, "the right applies", func() bool {
		return strings.Contains(s.Do(tb, http.MethodPost, "/apis/authorization.k8s.io/v1/subjectaccessreviews", review), `"allowed":true`)
	})
}

// Leases returns the path of the Leases of a namespace.
func Leases(namespace string) string {
	return "/apis/coordination.k8s.io/v1/namespaces/" + namespace + "/leases"
}

// Do sends a request as the administrator, and returns the JSON of its successful reply.
// The body is YAML or JSON, or for PATCH a JSON merge patch.
func (s *Server) Do(tb testing.TB, method, path, body string) string {
	tb.Helper()
	reply, err := s.send(method, "https://"+s.Addr()+path, body)
	servertest.Check(tb, err)
	return reply
}

func (s *Server) send(method, url, body string) (string, error) {
	req, err := http.NewRequest(method, url, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	req.Header.Set("Authorization", "Bearer "+s.adminToken)
	req.Header.Set("Content-Type", "application/yaml")
	if method == http.MethodPatch {
		req.Header.Set("Content-Type", "application/merge-patch+json")
	}
	resp, err := s.client.Do(req)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	reply, err := io.ReadAll(resp.Body)
	if resp.StatusCode/100 != 2 {
		err = fmt.Errorf("%s %s: %s: %s", method, url, resp.Status, reply)
	}
	return string(reply), err
}

// Kubectl runs kubectl as the administrator, and returns its output.
func (s *Server) Kubectl(tb testing.TB, stdin string, args ...string) string {
	tb.Helper()
	testutil.NeedCommand(tb, "kubectl")
	cmd := exec.Command("kubectl", args...)
	cmd.Env = []string{"HOME=" + s.Dir, "KUBECONFIG=" + s.adminConfig}
	cmd.Stdin = strings.NewReader(stdin)
	out, err := cmd.CombinedOutput()
	if err != nil {
		tb.Fatalf("kubectl %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return string(out)
}
