package k8sstore

import (
	"context"
	"errors"
	"net/http"
	"net/netip"
	"net/url"
	"strings"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/k8sstore/internal/api"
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
	permissions, err := b.checkPermissions(ctx)
	if err != nil {
		return nil, err
	}
	return []driver.Finding{permissions, b.checkNamespace(), b.checkTLS()}, nil
}

// checkPermissions only warns, because a Role may grant the verbs for single names.
func (b *backend) checkPermissions(ctx context.Context) (driver.Finding, error) {
	f := driver.Finding{Check: "permissions", Severity: driver.Fine, Found: "this user has all the rights on Leases that Holdfast uses"}
	var missing, risks []string
	for _, r := range rights {
		action := object{"namespace": b.namespace, "verb": r.verb, "group": "coordination.k8s.io", "resource": "leases"}
		var review struct{ Status struct{ Allowed bool } }
		_, err := b.api.Do(ctx, http.MethodPost, "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews", object{"spec": object{"resourceAttributes": action}}, &review)
		switch {
		case errors.Is(err, driver.ErrRefused) && api.Status(err) != http.StatusUnauthorized:
			f.Severity, f.Found = driver.Unchecked, "the server does not report this user's rights"
			return f, nil
		case err != nil:
			return f, err
		case !review.Status.Allowed:
			missing, risks = append(missing, r.verb), append(risks, r.risk)
		}
	}
	if missing != nil {
		f.Severity, f.Found = driver.Warning, "this user lacks these rights on the namespace's Leases: "+strings.Join(missing, ", ")
		f.Risk, f.Remedy = strings.Join(risks, " "), "Apply the Role that holdfast init --print shows, and bind it to this user."
	}
	return f, nil
}

func (b *backend) checkNamespace() driver.Finding {
	f := driver.Finding{Check: "namespace", Severity: driver.Fine, Found: "the locks are in the namespace " + b.namespace}
	if b.namespace == "kube-system" || b.namespace == "kube-node-lease" {
		f.Severity, f.Remedy = driver.Warning, "Use a namespace of your own."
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
