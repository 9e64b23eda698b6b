//go:build soak && unix

package chaos

import (
	"encoding/json"
	"net/http"
	"sync"
)

// An offer is a handle or the name of a latch, which one client passes to all.
type offer struct{ ID, Text string }

// A board keeps the latest offer. It is part of the resource.
type board struct {
	mu       sync.Mutex
	latest   offer
	replaced chan struct{}
}

func newBoard() *board { return &board{replaced: make(chan struct{})} }

func (b *board) put(_ http.ResponseWriter, _ *http.Request, o offer) {
	b.mu.Lock()
	defer b.mu.Unlock()
	close(b.replaced)
	b.latest, b.replaced = o, make(chan struct{})
}

// next replies with the latest offer once that differs from the given one.
func (b *board) next(w http.ResponseWriter, req *http.Request, known offer) {
	for req.Context().Err() == nil {
		b.mu.Lock()
		latest, replaced := b.latest, b.replaced
		b.mu.Unlock()
		if latest != known {
			_ = json.NewEncoder(w).Encode(latest) // fails if the client was killed
			return
		}
		select {
		case <-replaced:
		case <-req.Context().Done():
		}
	}
}

func (w worker) offer(lock string, o offer) { w.send(http.DefaultClient, "/offer/"+lock, o, nil) }

func (w worker) nextOffer(lock string, known offer) (o offer) {
	w.send(http.DefaultClient, "/next/"+lock, known, &o)
	return o
}
