package kubeconfig

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/holdfast-go/holdfast/internal/lazyregexp"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// A document is a kubeconfig file.
type document struct {
	Current                   string `yaml:"current-context"`
	Contexts, Clusters, Users []named
}

// named is an element of one of a document's lists, and has only that list's field.
type named struct {
	Name    string
	Context struct{ Cluster, User, Namespace string }
	Cluster cluster
	User    user
}

type cluster struct {
	Server     string
	ServerName string `yaml:"tls-server-name"`
	Insecure   bool   `yaml:"insecure-skip-tls-verify"`
	CAFile     string `yaml:"certificate-authority"`
	CAData     string `yaml:"certificate-authority-data"`
	Proxy      string `yaml:"proxy-url"`
	Extensions []struct {
		Name      string
		Extension any
	}
}

type user struct {
	Token     string
	TokenFile string `yaml:"tokenFile"`
	CertFile  string `yaml:"client-certificate"`
	CertData  string `yaml:"client-certificate-data"`
	KeyFile   string `yaml:"client-key"`
	KeyData   string `yaml:"client-key-data"`
	Exec      *plugin
	Provider  struct {
		Name   string
		Config struct {
			Token string `yaml:"id-token"`
		}
	} `yaml:"auth-provider"`
	Other map[string]any `yaml:",inline"`
}

// An entry is a context with its cluster and user.
type entry struct {
	context, namespace string
	cluster            cluster
	user               user
}

// selectEntry reads the kubeconfig files. As in kubectl, the first file to define a name wins.
func (c *Config) selectEntry() (e entry, err error) {
	var all document
	for _, path := range c.paths {
		d, err := c.files.document(path)
		if err != nil {
			return e, err
		}
		all = document{cmp.Or(all.Current, d.Current), append(all.Contexts, d.Contexts...), append(all.Clusters, d.Clusters...), append(all.Users, d.Users...)}
	}
	if e.context = cmp.Or(c.query.Context, all.Current); e.context == "" {
		return e, lockerr.Invalid("the kubeconfig has no current-context; set the parameter context, or run kubectl config use-context")
	}
	find := func(kind string, list []named, name string) named {
		if i := slices.IndexFunc(list, func(n named) bool { return n.Name == name }); i >= 0 {
			return list[i]
		}
		if name != "" {
			err = lockerr.Invalid("the kubeconfig has no %s %q; see kubectl config get-%ss", kind, name, kind)
		}
		return named{}
	}
	context := find("context", all.Contexts, e.context).Context
	e.namespace = cmp.Or(context.Namespace, "default")
	e.cluster = find("cluster", all.Clusters, context.Cluster).Cluster
	e.user = find("user", all.Users, context.User).User
	e.user.Token = cmp.Or(e.user.Token, e.user.Provider.Config.Token)
	return e, cmp.Or(err, e.user.check())
}

var yamlLine = lazyregexp.New(`line \d+`)

func (f files) document(path string) (d document, err error) {
	text, err := f.read("kubeconfig", path)
	if err != nil {
		return d, err
	}
	if err := yaml.Unmarshal([]byte(text), &d); err != nil { // The parser's message can quote a secret.
		if inner, err := decodeBase64(text); err == nil && strings.Contains(inner, "clusters") {
			return d, lockerr.Invalid("kubeconfig %q is still in base64; decode it with base64 -d", path)
		}
		line := cmp.Or(yamlLine().FindString(err.Error()), "an unknown line")
		return d, lockerr.Invalid("kubeconfig %q is malformed at %s; check it with kubectl config view", path, line)
	}
	dir := filepath.Dir(path)
	for i := range d.Clusters {
		resolve(dir, &d.Clusters[i].Cluster.CAFile)
	}
	for i := range d.Users {
		u := &d.Users[i].User
		resolve(dir, &u.TokenFile, &u.CertFile, &u.KeyFile)
		if u.Exec != nil && strings.Contains(filepath.ToSlash(u.Exec.Command), "/") {
			resolve(dir, &u.Exec.Command)
		}
	}
	return d, nil
}

var errRedacted = lockerr.Invalid("the kubeconfig has REDACTED or DATA+OMITTED in place of its secrets; export it with kubectl config view --raw")

func isRedacted(s string) bool { return s == "REDACTED" || s == "DATA+OMITTED" }

// static reports whether u has credentials that need no plugin.
func (u user) static() bool { return cmp.Or(u.Token, u.TokenFile, u.CertFile, u.CertData) != "" }

// check refuses the settings without which requests would come from another identity.
func (u user) check() error {
	switch {
	case slices.ContainsFunc([]string{u.Token, u.CertData, u.KeyData}, isRedacted):
		return errRedacted
	case u.Provider.Name == "oidc" && u.Token == "":
		return lockerr.Invalid("the kubeconfig's auth-provider has no id-token; run kubectl to get one")
	case u.Provider.Name != "oidc" && u.Provider.Name != "":
		return lockerr.Invalid("the kubeconfig's auth-provider is not oidc, and kubectl has dropped the others too; use the provider's exec plugin")
	}
	for _, name := range []string{"username", "password", "as", "as-uid"} {
		if v := u.Other[name]; v != nil && v != "" {
			return lockerr.Invalid("the kubeconfig's user has the setting %s, which is not supported; use a token, a client certificate or an exec plugin", name)
		}
	}
	return nil
}
