package settings

import (
	"errors"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

func TestEpochRaisesTokensButNotWhatIsStored(t *testing.T) {
	each(t, stores.All(), func(t *testing.T, s stores.Store) {
		url, ctx := s.URL(t), t.Context()
		plain := open(t, url, &holdfast.Options{Timeout: testutil.Timeout})
		raised := open(t, stores.WithParam(url, "epoch=2"), &holdfast.Options{Timeout: testutil.Timeout, Epoch: 1})
		const offset = 2 << 53
		equal := func(what string, got, want int64) {
			if got != want {
				t.Errorf("%s has the token %d, want %d", what, got, want)
			}
		}

		lease, err := raised.Election("leader", nil).Campaign(ctx, "a")
		must(t, err)
		for c, want := range map[*holdfast.Client]int64{raised: lease.Token(), plain: lease.Token() - offset} {
			leader, err := c.Election("leader", nil).Leader(ctx)
			must(t, err)
			equal("the leader", leader.Token, want)
		}
		must(t, lease.Unlock())
		_, err = plain.Election("leader", nil).Campaign(ctx, "b")
		must(t, err)

		lease, err = raised.Mutex("detached", nil).Lock(ctx)
		must(t, err)
		if handle, err := lease.Detach(ctx); !errors.Is(err, holdfast.ErrInvalid) {
			equal("the handle", handle.Token(), lease.Token()-offset)
			adopted, err := raised.Adopt(ctx, handle, nil)
			must(t, err)
			equal("the adopted lease", adopted.Token(), lease.Token())
		}
	})
}
