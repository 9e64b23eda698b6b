package k8sstore

import (
	"context"
	"errors"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testlock"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
	"github.com/holdfast-go/holdfast/store/k8sstore/internal/api"
	"github.com/holdfast-go/holdfast/store/kvstore"
)

// rights lists the verbs that the store applies to Leases, and the risk of lacking each.
var rights = [...]struct{ verb, risk string }{
	{"get", "Locks cannot be read."},
	{"list", "Locks cannot be listed or cleaned up."},
	{"watch", "Waiters poll, and so get a lock later."},
	{"create", "New names cannot be locked."},
	{"update", "Locks cannot be renewed or released."},
	{"delete", "Idle Leases stay."},
}

func (b *backend) Diagnose(ctx context.Context) ([]driver.Finding, error) {
	permissions, named, err := b.checkPermissions(ctx)
	if err != nil {
		return nil, err
	}
	findings := []driver.Finding{permissions, b.checkNamespace(), b.checkTLS()}
	if _, err := b.Get(ctx, pingKey); errors.Is(err, driver.ErrUnknown) && ctx.Err() == nil {
		findings = append(findings, driver.Finding{
			Check: "storage", Severity: driver.Critical, Found: "the API server answers, but cannot read Leases",
			Risk: "No lock can be acquired or renewed.", Remedy: "Check the cluster's etcd with kubectl get --raw '/readyz?verbose'.",
		})
	}
	if named != nil && !slices.Contains(named, b.Key(kvstore.Locks, testlock.Name)) {
		findings = append(findings, storeutil.NamedRightsFinding())
	}
	return findings, nil
}

// checkPermissions also returns the Leases that the user is limited to, if any.
func (b *backend) checkPermissions(ctx context.Context) (f driver.Finding, named []string, _ error) {
	f = driver.Finding{Check: "permissions", Severity: driver.Fine, Found: "this user has all the rights on Leases that Holdfast uses"}
	var missing, risks []string
	for _, r := range rights {
		allowed, err := b.allowed(ctx, r.verb, "")
		switch {
		case errors.Is(err, driver.ErrRefused) && api.Status(err) != http.StatusUnauthorized:
			f.Severity, f.Found = driver.Unchecked, "the server does not report this user's rights"
			return f, nil, nil
		case err != nil:
			return f, nil, err
		case !allowed:
			missing, risks = append(missing, r.verb), append(risks, r.risk)
		}
	}
	if slices.Contains(missing, "update") {
		named, _ = b.namedLeases(ctx, "update")
	}
	switch {
	case named != nil:
		f.Found = "this user's rights are limited to named Leases"
	case missing != nil:
		f.Severity, f.Found = driver.Warning, "this user lacks these rights on the namespace's Leases: "+strings.Join(missing, ", ")
		f.Risk, f.Remedy = strings.Join(risks, " "), "Apply the output of holdfast init --print, with --account for this user."
	}
	return f, named, nil
}

func (b *backend) checkNamespace() driver.Finding {
	f := driver.Finding{Check: "namespace", Severity: driver.Fine, Found: "the locks are in the namespace " + b.namespace}
	if b.namespace == "kube-system" || b.namespace == "kube-node-lease" {
		f.Severity, f.Remedy = driver.Warning, "Move all clients to a namespace of your own."
		f.Risk = "The cluster keeps its own Leases there. A lock with the name of a controller or node can stop it."
	}
	return f
}

func (b *backend) checkTLS() driver.Finding {
	f := driver.Finding{Check: "tls", Severity: driver.Fine, Found: "the connection uses TLS"}
	u, _ := url.Parse(b.api.Server) // It has been parsed before.
	ip, _ := netip.ParseAddr(u.Hostname())
	switch {
	case b.api.Current().Insecure:
		f.Found, f.Remedy = "the server's certificate is not verified", "Replace insecure-skip-tls-verify by certificate-authority in the kubeconfig."
	case u.Scheme == "https":
		return f
	case ip.IsLoopback() || u.Hostname() == "localhost":
		f.Found = "the connection has no TLS, but stays on this machine"
		return f
	default:
		f.Found, f.Remedy = "the connection has no TLS", "Use the API server's https:// address."
	}
	f.Severity, f.Risk = driver.Warning, "Anyone on the network path can read requests and forge grants."
	return f
}
