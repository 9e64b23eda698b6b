package k8sstore

import (
	"context"
	"net/http"
	"slices"
)

// allowed asks whether this user may apply a verb to a Lease, or to all if the key is empty.
func (b *backend) allowed(ctx context.Context, verb, key string) (bool, error) {
	action := object{"namespace": b.namespace, "verb": verb, "group": "coordination.k8s.io", "resource": "leases", "name": key}
	var review struct{ Status struct{ Allowed bool } }
	_, err := b.api.Do(ctx, http.MethodPost, "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews", object{"spec": object{"resourceAttributes": action}}, &review)
	return review.Status.Allowed, err
}

// namedLeases returns the Leases that this user's Roles name for a verb. The list is not
// complete if the server does not tell, or also asks a webhook.
func (b *backend) namedLeases(ctx context.Context, verb string) (keys []string, complete bool) {
	var review struct {
		Status struct {
			Incomplete    bool
			ResourceRules []struct{ Verbs, Resources, ResourceNames []string }
		}
	}
	_, err := b.api.Do(ctx, http.MethodPost, "/apis/authorization.k8s.io/v1/selfsubjectrulesreviews", object{"spec": object{"namespace": b.namespace}}, &review)
	covers := func(list []string, s string) bool { return slices.Contains(list, s) || slices.Contains(list, "*") }
	for _, r := range review.Status.ResourceRules {
		if covers(r.Resources, "leases") && covers(r.Verbs, verb) {
			keys = append(keys, r.ResourceNames...)
		}
	}
	return keys, err == nil && !review.Status.Incomplete
}

// mayReadSome reports false only if this user certainly may read no Lease by its name.
func (b *backend) mayReadSome(ctx context.Context) bool {
	keys, complete := b.namedLeases(ctx, "get")
	return keys != nil || !complete
}
