package api

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/shard"
)

// Every method validates lock names by the same rule, and the error gives the
// reason.
func TestNames(t *testing.T) {
	for _, c := range []struct {
		name string
		why  string // substring of the error; empty for a valid name
	}{
		{"a", ""},
		{"invoice:42", ""},
		{" spaces are fine ", ""},
		{"../etc/passwd", ""},
		{"'\"\\%s;--", ""},
		{"Ünïcödé/鎖/🔒", ""},
		{strings.Repeat("x", 1024), ""},
		{strings.Repeat("鎖", 341), ""}, // 1,023 bytes
		{"{tag}", ""},
		{"order:{42}:pay", ""},
		{"{a}b}", ""},
		{"{a}{", ""},
		{"{{a}", ""},
		{"{a}{}", ""},

		{"", "empty"},
		{strings.Repeat("x", 1025), "1025 bytes"},
		{strings.Repeat("鎖", 342), "1026 bytes"},
		{"a\xffb", "not UTF-8"},
		{"\xc3", "not UTF-8"},
		{"a\x00b", "control character U+0000 at byte 1"},
		{"a\nb", "control character U+000A"},
		{"tab\t", "control character U+0009 at byte 3"},
		{"\x7f", "control character U+007F"},
		{"a\u0085", "control character U+0085"},
		{"{", "without a later"},
		{"}{", "without a later"},
		{"a{b", "without a later"},
		{"{}", "empty braces"},
		{"{}a}", "empty braces"},
		{"}", "without a \"{\""},
		{"a}b", "without a \"{\""},
	} {
		t.Run(c.name, func(t *testing.T) {
			inBubble(t, func(e *env) {
				a := e.open(nil)
				l, err := a.Mutex(c.name, nil).TryLock(e.Context())
				if c.why == "" {
					if err != nil {
						t.Fatal(err)
					}
					if l.Name() != c.name {
						t.Errorf("unexpected Name %q", l.Name())
					}
					e.unlock(l)
					return
				}
				if err == nil {
					e.Fatal("TryLock accepted the name") // Lock would wait forever.
				}
				rule := driver.CheckName(c.name)
				_, lockErr := a.Mutex(c.name, nil).Lock(e.Context())
				_, holderErr := a.Holder(e.Context(), c.name)
				for _, err := range []error{err, lockErr, holderErr, a.Do(e.Context(), c.name, noop)} {
					if !errors.Is(err, holdfast.ErrInvalid) || !strings.Contains(err.Error(), c.why) {
						t.Errorf("error = %v, want ErrInvalid containing %q", err, c.why)
					}
					if rule == nil || !strings.Contains(err.Error(), rule.Error()) {
						t.Errorf("error = %v, want it to include CheckName's error %v", err, rule)
					}
				}
				if calls := a.net.Calls(); len(calls) > 0 {
					t.Errorf("an invalid name caused requests: %v", calls)
				}
			})
		})
	}
}

// Such a name is made from input, which may contain a secret.
func TestErrorShowsOnlyTheStartOfANameThatIsTooLong(t *testing.T) {
	for _, limit := range []int{driver.MaxNameBytes, 100} {
		inBubble(t, func(e *env) {
			ctx, name := e.Context(), "refresh:"+strings.Repeat("鎖", limit/3)+"secret"
			a := e.openOn(withProfile{e.srv.Store(), func(p *driver.Profile) { p.MaxName = limit }}, nil)
			errorOf := func(_ any, err error) error { return err }
			for call, err := range map[string]error{
				"Do":     a.Do(ctx, name, noop),
				"Holder": errorOf(a.Holder(ctx, name)),
				"Multi":  errorOf(a.Multi([]string{"a", name}, nil).Lock(ctx)),
				"RLock":  errorOf(a.RWMutex(name, nil).RLock(ctx)),
				"Once":   errorOf(a.Once(name, time.Hour, nil).Start(ctx)),
				"shards": shard.New(a.Client, name, 2, nil).Run(ctx, func(context.Context, int, *holdfast.Lease) error { return nil }),
			} {
				e.wantErr(err, holdfast.ErrInvalid)
				if text := err.Error(); !strings.Contains(text, `"refresh:鎖`) || strings.Contains(text, "secret") {
					t.Errorf("%s with a limit of %d: got %q, want only the start of the name", call, limit, text)
				}
			}
		})
	}
}
