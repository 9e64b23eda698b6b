package engine_test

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

// Holders shows what everybody holds, in order; HoldersOf one name of them.
func TestHolders(t *testing.T) {
	inBubble(t, func(w *world) {
		a, b := w.open(nil), w.open(nil)
		if hs, err := a.Holders(w.Context()); err != nil || len(hs) != 0 {
			t.Errorf("of an empty store: %+v, %v", hs, err)
		}
		var leases []*holdfast.Lease
		for i, name := range []string{"c", "a", "b"} {
			leases = append(leases, w.lock([]*client{a, b}[i%2], name, nil))
		}
		hs, err := b.Holders(w.Context())
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, h := range hs {
			got = append(got, h.Name+" "+h.Owner)
		}
		want := fmt.Sprintf("[a %s b %s c %[2]s]", b.ID()[:8], a.ID()[:8])
		if fmt.Sprint(got) != want {
			t.Errorf("%v, want %s", got, want)
		}
		if hs, err := b.HoldersOf(w.Context(), "c"); err != nil || len(hs) != 1 || hs[0] != w.holder(a, "c") {
			t.Errorf("of c: %+v, %v", hs, err)
		}
		if hs, err := b.HoldersOf(w.Context(), "d"); err != nil || len(hs) != 0 {
			t.Errorf("of a free name: %+v, %v", hs, err)
		}
		_, err = b.HoldersOf(w.Context(), "")
		w.is(err, holdfast.ErrInvalid) // not the whole store
		for _, l := range leases {
			w.unlock(l)
		}
	})
}

// A look that gets no answer says so. It has no outcome to be in doubt of.
func TestLookAtSilentStore(t *testing.T) {
	inBubble(t, func(w *world) {
		a := w.open(&holdfast.Options{Timeout: 2 * time.Second})
		a.net.Partition(nil)
		_, err := a.Holder(w.Context(), "k")
		w.is(err, holdfast.ErrUnavailable)
		if want := `look up "k": store unreachable: no reply within 2s`; err.Error() != want {
			t.Errorf("%v, want %s", err, want)
		}
		ctx, cancel := context.WithTimeout(w.Context(), time.Second)
		defer cancel()
		_, err = a.Holder(ctx, "k")
		w.is(err, context.DeadlineExceeded)
		if want := `look up "k": context deadline exceeded; store unreachable: no reply within 1s`; err.Error() != want {
			t.Errorf("%v, want %s", err, want)
		}
		a.net.Heal()
	})
}

// Other libraries write any bytes as the owner. Nothing of them is shown.
func TestForeignOwnerIsPrintable(t *testing.T) {
	for _, owner := range []string{
		"\x1b[2J\x1b]0;owned\x07", "\xff\xfe\x00", "x",
		"\x1b[2J" + strings.Repeat("é", 16) + ":7", // as long as a client's id
		"1b4e28ba-2fa1-11d2-883f-0016d3cca427:42",
	} {
		inBubble(t, func(w *world) {
			a, s := w.open(nil), w.srv.Store()
			defer s.Close(context.Background())
			_, err := s.Try(w.Context(), driver.Request{
				Name: "k", Kind: driver.Mutex, Owner: owner, TTL: time.Minute, NotAfter: time.Now().Add(time.Minute),
			})
			if err != nil {
				t.Fatal(err)
			}
			h := w.holder(a, "k")
			var held *holdfast.HeldError
			if _, err = a.Mutex("k", nil).TryLock(w.Context()); !errors.As(err, &held) {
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
			w.revokes(a, h, now)
		})
	}
}
