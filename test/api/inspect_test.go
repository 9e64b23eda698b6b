package api

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"
	"unicode"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
)

// Holders lists all holds, sorted by name. HoldersOf lists the holds of one lock.
func TestHolders(t *testing.T) {
	inBubble(t, func(e *env) {
		a, b := e.open(nil), e.open(nil)
		if hs, err := a.Holders(e.Context()); err != nil || len(hs) != 0 {
			t.Errorf("Holders of an empty store = %+v, %v", hs, err)
		}
		var leases []*holdfast.Lease
		for i, name := range []string{"c", "a", "b"} {
			leases = append(leases, e.lock([]*client{a, b}[i%2], name, nil))
		}
		hs, err := b.Holders(e.Context())
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, h := range hs {
			got = append(got, h.Name+" "+h.Owner)
		}
		want := fmt.Sprintf("[a %s b %s c %[2]s]", b.ID()[:8], a.ID()[:8])
		if fmt.Sprint(got) != want {
			t.Errorf("Holders = %v, want %s", got, want)
		}
		if hs, err := b.HoldersOf(e.Context(), "c"); err != nil || len(hs) != 1 || hs[0] != e.holder(a, "c") {
			t.Errorf("HoldersOf(c) = %+v, %v", hs, err)
		}
		if hs, err := b.HoldersOf(e.Context(), "d"); err != nil || len(hs) != 0 {
			t.Errorf("HoldersOf a free lock = %+v, %v", hs, err)
		}
		_, err = b.HoldersOf(e.Context(), "")
		e.wantErr(err, holdfast.ErrInvalid) // an empty name does not list the whole store
		for _, l := range leases {
			e.unlock(l)
		}
	})
}

// An inspection that times out reports the timeout. It changes nothing, so the error
// does not mention an unknown outcome.
func TestInspectUnresponsiveStore(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(&holdfast.Options{Timeout: 2 * time.Second})
		a.net.Partition(nil)
		_, err := a.Holder(e.Context(), "k")
		e.wantErr(err, holdfast.ErrUnavailable)
		if want := `look up "k": store unreachable: no reply within 2s, the request timeout (Options.Timeout)`; err.Error() != want {
			t.Errorf("Holder error = %v, want %s", err, want)
		}
		ctx, cancel := context.WithTimeout(e.Context(), time.Second)
		defer cancel()
		_, err = a.Holder(ctx, "k")
		e.wantErr(err, context.DeadlineExceeded)
		if want := `look up "k": store unreachable: no reply within 1s, the deadline of the caller's context`; err.Error() != want {
			t.Errorf("Holder error = %v, want %s", err, want)
		}
		a.net.Heal()
	})
}

// Other libraries may store arbitrary bytes as the owner ID. Those bytes are never
// displayed.
func TestForeignOwnerIsPrintable(t *testing.T) {
	for _, owner := range []string{
		"\x1b[2J\x1b]0;owned\x07", "\xff\xfe\x00", "x",
		"\x1b[2J" + strings.Repeat("é", 16) + ":7", // same length as a client ID
		"1b4e28ba-2fa1-11d2-883f-0016d3cca427:42",
	} {
		inBubble(t, func(e *env) {
			a, s := e.open(nil), e.srv.Store()
			defer s.Close(context.Background())
			_, err := s.Try(e.Context(), driver.Request{
				Name: "k", Kind: driver.Mutex, Owner: owner, TTL: time.Minute, NotAfter: time.Now().Add(time.Minute),
			})
			if err != nil {
				t.Fatal(err)
			}
			h := e.holder(a, "k")
			var held *holdfast.HeldError
			if _, err = a.Mutex("k", nil).TryLock(e.Context()); !errors.As(err, &held) {
				t.Fatal(err)
			}
			for _, shown := range []string{h.Owner, h.Fingerprint, held.Owner, err.Error()} {
				if strings.ContainsFunc(shown, func(r rune) bool { return r > unicode.MaxASCII || unicode.IsControl(r) }) {
					t.Errorf("%q is shown as %q", owner, shown)
				}
			}
			if len(h.Owner) != 8 || h.Owner != held.Owner {
				t.Errorf("%q is shown as %q and %q", owner, h.Owner, held.Owner)
			}
			e.revoke(a, h, revokeNow)
		})
	}
}
