package cli

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/holdfasttest"
	"github.com/holdfast-go/holdfast/internal/cli/output"
)

// The status line keeps updating when the store does not respond.
func TestProgressWithUnresponsiveStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lab := holdfasttest.New()
		defer lab.Close()
		c := lab.Client(nil)
		c.Partition()
		buf := new(strings.Builder)
		out := output.NewPrinter(buf)
		(&progress{out: out, client: c.Client, name: "k", start: time.Now()}).poll(t.Context())
		if want := "\rholdfast: waiting 1s for \"k\": the store is not responding\x1b[K"; buf.String() != want {
			t.Errorf("got %q, want %q", buf, want)
		}
	})
}

// A poll just after the acquire must not report this run as the holder.
func TestProgressIgnoresOwnHold(t *testing.T) {
	buf := new(strings.Builder)
	out := output.NewPrinter(buf)
	out.JSON = true
	c, err := holdfast.Open(t.Context(), "memory:", nil)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(t.Context())
	l, err := c.Mutex("k", nil).Lock(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer l.Unlock()
	(&progress{out: out, client: c, name: "k"}).poll(t.Context())
	if buf.String() != "" {
		t.Errorf("output = %q, want none", buf)
	}
}
