package kubeconfig

import (
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/k8stest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// No test in this package sends a request.
const local = "server: 'https://127.0.0.1:1'"

const twoContexts = `current-context: a
contexts:
- {name: a, context: {cluster: c, user: a, namespace: of-a}}
- {name: b, context: {cluster: c, user: b}}
clusters:
- {name: c, cluster: {server: 'https://127.0.0.1:1/'}}
users:
- {name: a, user: {token: token-a}}
- {name: b, user: {token: token-b}}
- {name: unused, user: {auth-provider: {name: gcp}}}
`

type env map[string]string

func open(t *testing.T, q Query, e env) (*Source, error) {
	q.Getenv = func(name string) string { return e[name] }
	c, err := Load(q)
	if err != nil {
		return nil, err
	}
	s, err := Open(t.Context(), c)
	if err == nil {
		t.Cleanup(s.Close)
	}
	return s, err
}

// summary returns the server, namespace and token, or the error.
func summary(s *Source, err error) string {
	if err != nil {
		return err.Error()
	}
	return s.config.Server + " " + s.config.Namespace + " " + s.Current().Token
}

func TestSourcesApplyInOrder(t *testing.T) {
	home, pod := t.TempDir(), t.TempDir()
	servertest.Check(t, os.Mkdir(filepath.Join(home, ".kube"), 0o700))
	usual := servertest.WriteFile(t, home, ".kube/config", twoContexts)
	first := servertest.WriteFile(t, pod, "first", "current-context: b", "users: [{name: b, user: {tokenFile: token}}]")
	servertest.WriteFile(t, pod, "token", "token-pod")
	servertest.WriteFile(t, pod, "namespace", "of-pod")
	servertest.Check(t, os.Rename(servertest.NewCertificates(t, pod).CAFile(), filepath.Join(pod, "ca.crt")))
	inPod := func(files ...string) env {
		return env{"HOME": home, "KUBERNETES_SERVICE_HOST": "::1", "KUBERNETES_SERVICE_PORT": "2", "KUBECONFIG": strings.Join(files, string(filepath.ListSeparator))}
	}
	for i, c := range []struct {
		Query
		env
		want string
	}{
		{Query{}, env{"HOME": home}, "https://127.0.0.1:1 of-a token-a"},
		{Query{PodDir: pod}, inPod(), "https://[::1]:2 of-pod token-pod"},
		{Query{PodDir: pod, Context: "b"}, inPod(), "https://127.0.0.1:1 default token-b"},
		{Query{PodDir: pod}, inPod("", "missing", first, usual), "https://127.0.0.1:1 default token-pod"},
		{Query{PodDir: pod, File: "~/.kube/config", Server: "127.0.0.1:3"}, inPod(first), "https://127.0.0.1:3 of-a token-a"},
		{Query{Server: "http://127.0.0.1:3"}, nil, "http://127.0.0.1:3  "},
		{Query{PodDir: pod}, inPod("missing"), "none of the files"},
		{Query{PodDir: home}, env{"KUBERNETES_SERVICE_HOST": "::1"}, "automountServiceAccountToken"},
		{Query{File: usual, Context: "c"}, nil, `no context "c"; see kubectl config get-contexts`},
		{Query{File: servertest.WriteFile(t, home, "empty")}, nil, "no current-context"},
		{Query{}, nil, "no kubeconfig file"},
	} {
		if got := summary(open(t, c.Query, c.env)); !strings.Contains(got, c.want) {
			t.Errorf("case %d: %s; want %s", i, got, c.want)
		}
	}
}

func TestFilesAreReadAsEditorsSaveThem(t *testing.T) {
	dir := t.TempDir()
	ca, err := os.ReadFile(servertest.NewCertificates(t, dir).CAFile())
	servertest.Check(t, err)
	text := strings.NewReplacer("token: token-a", "tokenFile: token",
		"server:", "certificate-authority-data: "+base64.StdEncoding.EncodeToString(ca)+", server:").Replace(twoContexts)
	for form, content := range testutil.SavedForms(text) {
		path := filepath.Join(dir, "config")
		servertest.Check(t, os.WriteFile(path, []byte(content), 0o600))
		servertest.Check(t, os.WriteFile(filepath.Join(dir, "token"), []byte(testutil.SavedForms("saved\n")[form]), 0o600))
		if got := summary(open(t, Query{File: path}, nil)); !strings.HasSuffix(got, "of-a saved") {
			t.Errorf("%s: %s", form, got)
		}
	}
}

func TestOtherEncodingsWorkOrAreNamed(t *testing.T) {
	dir := t.TempDir()
	ca, err := os.ReadFile(servertest.NewCertificates(t, dir).CAFile())
	servertest.Check(t, err)
	der, _ := pem.Decode(ca)
	servertest.Check(t, os.WriteFile(filepath.Join(dir, "der"), der.Bytes, 0o600))
	unmarked := servertest.WriteFile(t, dir, "unmarked", testutil.OtherEncodings(string(ca))["utf16le-no-bom"])
	for path, want := range map[string]string{
		k8stest.WriteKubeconfig(t, t.TempDir(), local+", certificate-authority: "+unmarked, "token: a"):                                   "line 1 is not UTF-8",
		k8stest.WriteKubeconfig(t, t.TempDir(), local, "tokenFile: "+unmarked):                                                            "line 1 is not UTF-8",
		servertest.WriteFile(t, dir, "latin1", "", "current-context: caf\xe9"):                                                            "line 2 is not UTF-8",
		k8stest.WriteKubeconfig(t, dir, local+", certificate-authority: der", "auth-provider: {name: oidc, config: {id-token: of-oidc}}"): "of-oidc",
		servertest.WriteFile(t, dir, "encoded", base64.StdEncoding.EncodeToString([]byte(twoContexts))):                                   "still in base64",
	} {
		if got := summary(open(t, Query{File: path}, nil)); !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestBadSettingIsNamedWithoutItsSecret(t *testing.T) {
	const exec = "exec: {apiVersion: " + pluginGroup + "v1, "
	for _, c := range []struct{ cluster, user, want string }{
		{"", "", "address is missing"},
		{local, "auth-provider: {name: oidc}", "run kubectl"},
		{local, "auth-provider: {name: gcp}", "exec plugin"},
		{local, "token: REDACTED", "view --raw"},
		{local, "username: a, password: hunter2", "username"},
		{local, "token: hunter2, as: admin", "setting as"},
		{local, "exec: hunter2", "line 6"},
		{local, "token: *hunter2", "malformed"},
		{local, "token: Bearer hunter2", "white space"},
		{local, "tokenFile: hunter2", "tokenFile"},
		{local, "client-key: " + strings.Repeat("hunter2", 30), "client-key"},
		{local, "client-key-data: hunter2!", "not base64"},
		{local, "client-key-data: hunter2A", "certificate and its"},
		{local + ", certificate-authority: kubeconfig", "", "no certificate"},
		{local + ", certificate-authority: kubeconfig, insecure-skip-tls-verify: true", "", "remove one"},
		{local + ", proxy-url: 'me:hunter2@h'", "", "proxy-url"},
		{local, "exec: {command: ./missing}", "apiVersion"},
		{local, exec + "command: ./missing, interactiveMode: Always}", "interactiveMode"},
		{local, exec + "command: ./missing, installHint: Get it here.}", "Get it here"},
	} {
		_, err := open(t, Query{File: k8stest.WriteKubeconfig(t, t.TempDir(), c.cluster, c.user)}, nil)
		if text := fmt.Sprint(err); !errors.Is(err, lockerr.ErrInvalid) || !strings.Contains(text, c.want) || strings.Contains(text, "hunter2") {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestRereadingFollowsOnlyTheSameContextAndServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		s, err := open(t, Query{File: servertest.WriteFile(t, dir, "config", twoContexts)}, nil)
		servertest.Check(t, err)
		for _, c := range []struct{ text, want string }{
			{strings.NewReplacer("context: a", "context: b", "token-a", "second").Replace(twoContexts), "second"},
			{twoContexts[:50], "second"},
			{strings.Replace(twoContexts, "token: token-a", "", 1), "second"},
			{strings.Replace(twoContexts, ":1/", ":2/", 1), "second"},
			{twoContexts, "token-a"},
		} {
			servertest.WriteFile(t, dir, "config", c.text)
			synctest.Sleep(rereadInterval)
			if got := s.Current().Token; got != c.want {
				t.Errorf("token = %s; want %s after\n%s", got, c.want, c.text)
			}
		}
	})
}
