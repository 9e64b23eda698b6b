package k8sstore

import (
	"fmt"
	"strings"
)

const manifest = `apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: holdfast%[1]s
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [%[2]s]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: holdfast%[1]s
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: holdfast
subjects:
  - kind: ServiceAccount
    name: default # the serviceAccountName of your pods
`

// Manifest returns, as YAML for kubectl apply, the Role that the store at url needs and a
// RoleBinding for the service account "default". It reads no file and sends no request. If the
// URL has no namespace, neither has the result, and kubectl supplies its own.
func Manifest(url string) (string, error) {
	c, err := parseURL(url)
	if err != nil {
		return "", err
	}
	var namespace string
	if c.namespace != "" {
		namespace = fmt.Sprintf("\n  namespace: %q", c.namespace) // YAML would misread "no" and "123".
	}
	var verbs []string
	for _, r := range rights {
		verbs = append(verbs, r.verb)
	}
	return fmt.Sprintf(manifest, namespace, strings.Join(verbs, ", ")), nil
}
