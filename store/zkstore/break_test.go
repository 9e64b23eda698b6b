package zkstore

import (
	"errors"
	"testing"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast"
)

func TestRevokeLeavesOtherNodesAlone(t *testing.T) {
	p := newPlace(t)
	c, ctx := openClient(t, p.url), t.Context()
	for prefix, isLock := range map[string]bool{
		"_c_1f-lock-": true, "_c_1f-__READ__": true, "_c_1f-__WRIT__": true, "1f__lock__": true, "1f__rlock__": true, "lock-": true,
		"member-": false, "_c_1f-latch-": false, "block-": false, "n_": false,
	} {
		node := p.addForeign(prefix, zk.FlagEphemeralSequential)
		check(t, errOf(p.Set(node, []byte("10.0.0.7:8080"), -1)))
		h, err := c.Holder(ctx, "k")
		check(t, err)
		if !isLock {
			for _, now := range []bool{false, true} {
				if err := c.Revoke(ctx, h, &holdfast.RevokeOptions{Now: now}); !errors.Is(err, holdfast.ErrUnrecognized) {
					t.Errorf("Revoke of %s with Now %v returned %v, want ErrUnrecognized", node, now, err)
				}
			}
			if data, _, err := p.Get(node); string(data) != "10.0.0.7:8080" {
				t.Fatalf("%s has %q, %v", node, data, err)
			}
		}
		check(t, c.Revoke(ctx, h, &holdfast.RevokeOptions{Now: true, Unrecognized: !isLock}))
	}
}
