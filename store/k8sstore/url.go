package k8sstore

import (
	"os"
	"time"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/store/k8sstore/internal/kubeconfig"
)

// config is the content of a URL.
type config struct {
	query     kubeconfig.Query
	namespace string
	observed  bool
	timeout   time.Duration
}

func parseURL(raw string) (c config, err error) {
	c.query = kubeconfig.Query{Getenv: os.Getenv, PodDir: kubeconfig.PodDir}
	u, err := storeurl.ParseServer(raw)
	switch {
	case err != nil:
		return c, err
	case u.Scheme != "kubernetes" && u.Scheme != "k8s":
		return c, lockerr.Invalid("the URL must start with kubernetes:// or k8s://")
	case u.User != "" || u.Password != "":
		return c, lockerr.Invalid("the URL cannot have a user or password; put the credentials in a kubeconfig file")
	case len(u.Hosts) > 1, len(u.Hosts) == 1 && u.Hosts[0].Port != "", u.Path != "" && u.Path != "/":
		return c, lockerr.Invalid("the URL takes one namespace, without a port or path; use the form kubernetes://NAMESPACE, with any address in the parameter server")
	case len(u.Hosts) == 1:
		c.namespace = u.Hosts[0].Name
		err = checkNamespace(c.namespace)
	}
	err = storeurl.Join(err, u.CheckRepeats(), u.EachParam(c.set))
	return c, err
}

func (c *config) set(p storeurl.Param) (err error) {
	switch p.Name {
	case "kubeconfig":
		c.query.File = p.Value
	case "context":
		c.query.Context = p.Value
	case "server":
		c.query.Server, err = kubeconfig.ParseServer(p.Value)
	case "timeout":
		c.timeout, err = p.Timeout()
	case "expiry":
		if c.observed = p.Value == "observed"; !c.observed && p.Value != "clock" {
			err = lockerr.Invalid("parameter expiry must be clock or observed")
		}
	case "namespace":
		return lockerr.Invalid("namespace is not a parameter; use the form kubernetes://NAMESPACE")
	default:
		return p.Unknown("context", "expiry", "kubeconfig", "server", "timeout")
	}
	if p.Value == "" {
		return lockerr.Invalid("parameter %s is empty; is a variable unset?", p.Name)
	}
	return err
}

func checkNamespace(s string) error {
	if !isLabel(s) || len(s) > 63 {
		return lockerr.Invalid("the namespace is missing or malformed; give one with at most 63 lower-case letters, digits and inner hyphens")
	}
	return nil
}
