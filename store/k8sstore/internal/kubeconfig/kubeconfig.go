// Package kubeconfig finds a cluster and its credentials, in a pod or in kubeconfig files,
// and keeps the credentials current. Its errors never show a secret.
package kubeconfig

import (
	"cmp"
	"net"
	"net/url"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/usertext"
)

// PodDir is where Kubernetes mounts the service account of a pod.
const PodDir = "/var/run/secrets/kubernetes.io/serviceaccount"

// A Query says where to look.
type Query struct {
	File, Context, Server string // the parameters of the URL; each may be empty

	Getenv func(string) string
	PodDir string
}

// A Config is the cluster that a Query selects.
type Config struct {
	Server    string // a URL without a final slash
	Namespace string // of the pod or context; empty if a pod has none

	query Query    // with the context fixed, so that "kubectl config use-context" changes nothing
	paths []string // the kubeconfig files, if any
	files files
	entry entry
}

// Load reads the first of these that applies: q.File, the files in KUBECONFIG, the settings
// of the pod, and ~/.kube/config.
func Load(q Query) (c *Config, err error) {
	c = &Config{query: q, files: files{}}
	env := func(name string) string { return usertext.Value(q.Getenv(name)) }
	home := env("HOME")
	if runtime.GOOS == "windows" {
		home = cmp.Or(home, env("USERPROFILE"))
	}
	usual := filepath.Join(home, ".kube", "config")
	hasUsual := home != "" && exists(usual)
	host, token := env("KUBERNETES_SERVICE_HOST"), filepath.Join(q.PodDir, "token")
	inPod := host != "" && q.Context == ""
	switch {
	case q.File != "":
		c.paths = []string{absolute(q.File, home)}
	case env("KUBECONFIG") != "":
		for _, path := range filepath.SplitList(env("KUBECONFIG")) {
			if path != "" && exists(absolute(path, home)) {
				c.paths = append(c.paths, absolute(path, home))
			}
		}
		if len(c.paths) == 0 {
			return nil, lockerr.Invalid("none of the files in KUBECONFIG exists; correct the variable")
		}
	case inPod && exists(token):
		namespace, _ := c.files.read("namespace", filepath.Join(q.PodDir, "namespace")) // the URL may have one
		addr := net.JoinHostPort(host, cmp.Or(env("KUBERNETES_SERVICE_PORT"), "443"))
		c.entry = entry{
			namespace: usertext.Value(namespace),
			cluster:   cluster{Server: "https://" + addr, CAFile: filepath.Join(q.PodDir, "ca.crt")},
			user:      user{TokenFile: token},
		}
	case hasUsual:
		c.paths = []string{usual}
	case q.Server != "" && q.Context == "": // as for kubectl proxy
	case inPod:
		return nil, lockerr.Invalid("this pod has no service account token; set automountServiceAccountToken: true, or KUBECONFIG")
	default:
		return nil, lockerr.Invalid("no kubeconfig file was found; set KUBECONFIG or the parameter kubeconfig")
	}
	if c.paths != nil {
		if c.entry, err = c.selectEntry(); err != nil {
			return nil, err
		}
		c.query.Context = c.entry.context
	}
	c.Namespace = c.entry.namespace
	c.Server, err = ParseServer(cmp.Or(q.Server, c.entry.cluster.Server))
	return c, err
}

// ParseServer checks the address of an API server, and returns it as a URL without a final slash.
func ParseServer(address string) (string, error) {
	if address = usertext.Clean(address); !strings.Contains(address, "://") {
		address = "https://" + address
	}
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Hostname() == "" || u.User != nil || strings.ContainsAny(address, "?#$,") {
		return "", lockerr.Invalid("the server's address is missing or malformed; use the form https://HOST:PORT")
	}
	return strings.TrimRight(u.String(), "/"), nil
}
