package zkstore

import (
	"bufio"
	"context"
	"encoding/binary"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/internal/testutil/zktest"
)

// withoutSessionID reads a request, and turns a handshake into one that asks for a new session.
func withoutSessionID(r *bufio.Reader) ([]byte, error) {
	request, err := zktest.Framing.Read(r)
	var hello struct {
		Length, Version int32
		LastZxid        int64
		TimeoutMillis   int32
		ID              int64
		Secret          [4 + 16]byte // with its length
	}
	if err != nil || len(request) != binary.Size(hello) {
		return request, err
	}
	if _, err := binary.Decode(request, binary.BigEndian, &hello); err != nil || hello.Version != 0 { // other requests have their number there
		return request, err
	}
	hello.ID = 0
	return binary.Append(nil, binary.BigEndian, hello)
}

func TestReplyWithAnotherSessionEndsTheOldOne(t *testing.T) {
	p := newPlace(t)
	link := servertest.NewFramedLink(t, p.server.Addr(), servertest.Framing{Read: withoutSessionID})
	holder, waiter := openClient(t, link.URL(p.url)), openClient(t, p.url)
	lease, old := holder.lock("k"), current(holder.store)
	waited := start(t, func() error {
		return waiter.mutex("k").Do(t.Context(), func(context.Context, *holdfast.Lease) error { return nil })
	})
	p.awaitChildren("k", 4)
	link.Reset()
	testutil.Receive(t, "the loss", lease.Context().Done())
	wantError(t, lease.Unlock(), holdfast.ErrLost, "session expired")
	holder.lock("other")
	p.awaitChildren("k", 4) // the old session still keeps the waiter out
	p.endGivenSession(holder.store, old)
	check(t, waited())
	holder.lock("k")
}
