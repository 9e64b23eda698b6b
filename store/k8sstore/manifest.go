package k8sstore

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/testlock"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
	"github.com/holdfast-go/holdfast/store/kvstore"
)

const manifest = `apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: %[1]s%[2]s
rules:
%[3]s---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: %[1]s%[2]s
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: %[1]s
subjects:
  - kind: %[4]s
`

// ManifestOptions configures [ManifestFor]. A nil *ManifestOptions selects the defaults.
type ManifestOptions struct {
	// Account gets the rights. It is a service account, as NAME or NAMESPACE/NAME, or else
	// user:NAME or group:NAME. The default is the service account "default".
	Account string

	// Locks limits updates to the locks, elections, jobs and latches with these names.
	Locks []string
}

// Manifest is [ManifestFor] with the default options.
func Manifest(url string) (string, error) { return ManifestFor(url, nil) }

// ManifestFor returns, as YAML for kubectl apply, the Role that the store at url needs and its
// RoleBinding. It reads no file and sends no request. If the URL has no namespace, neither has the
// result, and kubectl supplies its own.
//
// Other options give the objects another name, so applying them never takes rights from a holder.
func ManifestFor(url string, o *ManifestOptions) (string, error) {
	o = cmp.Or(o, &ManifestOptions{})
	c, err := parseURL(url)
	if err = cmp.Or(err, storeutil.CheckNames(o.Locks)); err != nil {
		return "", err
	}
	subject, err := subjectOf(o.Account)
	if err != nil {
		return "", err
	}
	name, namespace, locks := "holdfast", "", slices.Compact(slices.Sorted(slices.Values(o.Locks)))
	if o.Account != "" || len(locks) > 0 {
		name += fmt.Sprintf("-%.4x", sha256.Sum256(fmt.Appendf(nil, "%q %q", o.Account, locks)))
	}
	if c.namespace != "" {
		namespace = fmt.Sprintf("\n  namespace: %q", c.namespace) // YAML would misread "no" and "123".
	}
	return fmt.Sprintf(manifest, name, namespace, rulesFor(locks), subject), nil
}

func rulesFor(locks []string) string {
	if len(locks) == 0 {
		var verbs []string
		for _, r := range rights {
			verbs = append(verbs, r.verb)
		}
		return rule(strings.Join(verbs, ", "), nil)
	}
	return "  # Kubernetes cannot limit create to names.\n" + rule("create", nil) +
		"  # Only elections, jobs and latches need their holdfast.values Lease.\n" + rule("get, update, watch", locks, kvstore.Locks, kvstore.Values) +
		"  # Optional: for ls, jobs and the console.\n" + rule("list", nil) +
		"  # Optional: the test locks of doctor and init.\n" + rule("get, update", append([]string{testlock.Name}, testlock.Extra[:]...), kvstore.Locks)
}

func rule(verbs string, names []string, spaces ...kvstore.Space) string {
	var text strings.Builder
	text.WriteString("  - apiGroups: [coordination.k8s.io]\n    resources: [leases]\n    verbs: [" + verbs + "]\n")
	if names != nil {
		text.WriteString("    resourceNames:\n")
	}
	for _, name := range names {
		for _, space := range spaces {
			fmt.Fprintf(&text, "      - %q\n", new(backend).Key(space, name))
		}
	}
	return text.String()
}

func subjectOf(account string) (string, error) {
	if rest, ok := strings.CutPrefix(account, "system:serviceaccount:"); ok {
		account = strings.Replace(rest, ":", "/", 1)
	}
	prefix, who, _ := strings.Cut(account, ":")
	namespace, name, _ := strings.Cut(account, "/")
	switch kind := map[string]string{"user": "User", "group": "Group"}[prefix]; {
	case account == "":
		return "ServiceAccount\n    name: default # the serviceAccountName of your pods", nil
	case kind != "" && who != "":
		return fmt.Sprintf("%s\n    name: %q", kind, who), nil
	case isLeaseName(account):
		return fmt.Sprintf("ServiceAccount\n    name: %q", account), nil
	case isLabel(namespace) && isLeaseName(name):
		return fmt.Sprintf("ServiceAccount\n    name: %q\n    namespace: %q", name, namespace), nil
	}
	return "", lockerr.Invalid("the account is malformed; give a service account as NAME or NAMESPACE/NAME, or else user:NAME or group:NAME")
}
