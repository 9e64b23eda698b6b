package quorum

import (
	"bytes"
	"context"
	"crypto/sha256"
	"slices"

	"github.com/holdfast-go/holdfast/store/internal/quorumline"
)

// A lineKeeper is a store that can keep the lines of waiters. Without one, all waiters race.
type lineKeeper interface{ LineBoard() quorumline.Board }

// boards returns the boards of the given nodes in the order of preference for a lock. That does not
// depend on the order of the nodes. Clients that choose differently only form several lines.
func (s *Store) boards(name string, nodes []int) []quorumline.Board {
	type choice struct {
		board quorumline.Board
		score [sha256.Size]byte
	}
	var choices []choice
	for _, i := range nodes {
		if n := s.nodes[i]; n.board != nil {
			choices = append(choices, choice{n.board, sha256.Sum256([]byte(n.name + "\x00" + name))})
		}
	}
	slices.SortFunc(choices, func(a, b choice) int { return bytes.Compare(a.score[:], b.score[:]) })
	boards := make([]quorumline.Board, len(choices))
	for i, c := range choices {
		boards[i] = c.board
	}
	return boards
}

// leaveLine calls b.Leave in the background. If that fails, the other waiters remove the entry.
//
// No request for a line goes through node.call, so its failure does not cost the node its vote.
func (s *Store) leaveLine(b quorumline.Board, e quorumline.Entry, passed bool) {
	s.tasks.Go(func() {
		ctx, cancel := context.WithTimeout(s.ctx, releaseTimeout)
		defer cancel()
		_ = b.Leave(ctx, e, passed)
	})
}
