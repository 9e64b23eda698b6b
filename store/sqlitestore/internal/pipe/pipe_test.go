//go:build linux || darwin || freebsd

package pipe

import (
	"context"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/statedir"
)

func createPipe(t *testing.T) (statedir.Dir, *Reader) {
	t.Helper()
	d := statedir.Dir{Path: t.TempDir()}
	r, err := Create(d, "a")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(r.Close)
	return d, r
}

func TestMessagesArriveInOrder(t *testing.T) {
	d, r := createPipe(t)
	sent := []Message{Key("n", "a:1") | Watch, Key("n", "a:2") | Retry}
	for _, m := range sent {
		if err := Send(d, "a", m); err != nil {
			t.Fatal(err)
		}
	}
	received := make(chan Message, len(sent))
	go r.Receive(func(m Message) { received <- m }, func() {})
	for _, want := range sent {
		if got := testutil.Receive(t, "a message", received); got != want {
			t.Errorf("received %x, want %x", got, want)
		}
	}
}

func TestReaderLearnsOfFullPipe(t *testing.T) {
	d, r := createPipe(t)
	for Send(d, "a", Retry) == nil {
	}
	overflowed, overflow := context.WithCancel(context.Background())
	defer overflow()
	go r.Receive(func(Message) {}, overflow)
	testutil.Receive(t, "the overflow", overflowed.Done())
}
