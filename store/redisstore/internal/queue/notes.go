package queue

import (
	"context"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/internal/announce"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// setNote starts or stops announcing the owner of t. The caller must hold c.mu.
func (c *Client) setNote(t *ticket, wanted bool) {
	switch {
	case wanted && t.endNote == nil:
		// The text is fixed now, because the estimate of the server's clock keeps changing.
		text := t.owner + " " + strconv.FormatInt(t.since, 10)
		t.endNote = c.waits.Begin(announce.Wait{Name: t.name, Owner: text, Since: time.Now()})
	case !wanted && t.endNote != nil:
		t.endNote()
		t.endNote = nil
	}
}

// Finish gives a closing client a moment to delete its notes.
func (c *Client) Finish(ctx context.Context) { c.waits.Finish(ctx) }

// writeNotes is an announce.WriteFunc that runs note.lua. The Owner of a wait is the note's whole text.
func (c *Config) writeNotes(waits []announce.Wait, ttl time.Duration) {
	ctx, cancel := context.WithTimeout(c.Tasks.Context(), task.Timeout)
	defer cancel()
	byNode := make(map[*transport.Node][]transport.Call)
	for _, w := range waits {
		if n, err := c.Transport.Route(ctx, c.Keys.Lock(w.Name), transport.NeedAddress); err == nil {
			byNode[n] = append(byNode[n], transport.Call{
				Script: script.Note, Keys: []string{c.Keys.Waiters(w.Name)}, Args: []any{w.Owner, ttl.Milliseconds(), n.Clock.Now()},
			})
		}
	}
	var wg sync.WaitGroup
	for n, calls := range byNode {
		wg.Go(func() { // an unresponsive node must not delay the others
			for chunk := range slices.Chunk(calls, transport.MaxKeys) {
				c.Transport.RunPipeline(ctx, n, chunk)
			}
		})
	}
	wg.Wait()
}
