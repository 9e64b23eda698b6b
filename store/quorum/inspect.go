package quorum

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/count"
	"github.com/holdfast-go/holdfast/store/quorum/internal/protocol"
)

// nodeHolding is a hold as reported by one node.
type nodeHolding struct {
	node int
	driver.Holding
}

// Inspect implements driver.Store. It returns the holds that are on a majority of
// the nodes, assuming that unreachable nodes have them too. A hold that needs this
// assumption is marked Unsure. It can be true of several owners, such as the holder and a
// contender, and then those with more nodes come first. If a majority is unreachable and the
// other nodes have no holds, it fails, because a minority cannot prove that a lock is free.
func (s *Store) Inspect(ctx context.Context, name string) ([]driver.Holding, error) {
	if err := s.beginCall(); err != nil {
		return nil, err
	}
	defer s.endCall()
	found, err := s.majorityHoldings(s.inspectNodes(ctx, name))
	if name == "" {
		found = firstOfEachLock(found)
	}
	return found, err
}

// firstOfEachLock keeps the likeliest holder of each lock, for a list.
func firstOfEachLock(hs []driver.Holding) []driver.Holding {
	return slices.CompactFunc(hs, func(a, b driver.Holding) bool { return a.Name == b.Name })
}

// majorityHoldings converts each node's holds and error to the result of Inspect.
func (s *Store) majorityHoldings(holdings [][]driver.Holding, errs []error) ([]driver.Holding, error) {
	var found []driver.Holding
	for _, votes := range s.possibleHolds(holdings, errs) {
		var names []string
		for _, v := range votes { // in the nodes' order, until mergeHoldings sorts them
			names = append(names, s.nodes[v.node].name)
		}
		h := mergeHoldings(votes, s.majority())
		h.Votes, h.Unsure = strings.Join(names, ", "), len(votes) < s.majority()
		found = append(found, h)
	}
	if len(found) == 0 && !protocol.Confirmed(errs) {
		return nil, s.driverError(&protocol.NoQuorumError{Errs: errs})
	}
	return found, nil
}

// inspectNodes returns each node's holds and error.
func (s *Store) inspectNodes(ctx context.Context, name string) ([][]driver.Holding, []error) {
	return queryAll(ctx, s, func(ctx context.Context, n *node) ([]driver.Holding, error) { return n.Inspect(ctx, name) })
}

// possibleHolds returns the reports of each hold that has a majority if the unreachable nodes
// have it too. They are sorted by name, and then by falling number.
func (s *Store) possibleHolds(holdings [][]driver.Holding, errs []error) (possible [][]nodeHolding) {
	type holdID struct{ name, owner string }
	reports, unreachable := map[holdID][]nodeHolding{}, 0
	for i, hs := range holdings {
		if errs[i] != nil {
			unreachable++
			continue
		}
		for _, h := range hs {
			id := holdID{h.Name, h.Owner}
			reports[id] = append(reports[id], nodeHolding{i, h})
		}
	}
	for _, votes := range reports {
		if len(votes)+unreachable >= s.majority() {
			possible = append(possible, votes)
		}
	}
	slices.SortFunc(possible, func(a, b []nodeHolding) int {
		return cmp.Or(cmp.Compare(a[0].Name, b[0].Name), cmp.Compare(len(b), len(a)), cmp.Compare(a[0].Token, b[0].Token))
	})
	return possible
}

// mergeHoldings combines the nodes' reports of one hold. The hold lasts as long as a
// majority keeps it. The most common token wins, because a node may have missed the last
// round of proposals. It reports a later one if a client of v0.9.0 or earlier has repaired it.
func mergeHoldings(votes []nodeHolding, majority int) driver.Holding {
	slices.SortFunc(votes, func(a, b nodeHolding) int { return cmp.Compare(b.Left, a.Left) })
	h := votes[min(majority, len(votes))-1].Holding
	h.MostLeft = votes[0].Left
	most := 0
	for _, v := range votes {
		n := count.Func(votes, func(x nodeHolding) bool { return x.Token == v.Token })
		if n > most {
			most, h.Token = n, v.Token
		}
		if h.Client.ID == "" {
			h.Client = v.Client
		}
		h.Revoked = h.Revoked || v.Revoked
		h.Resting = h.Resting || v.Resting
	}
	h.Waiters, h.WaitersPending = -1, false // they take no tickets, and listen only to the nodes that refused them
	h.Since = grantTime(votes, h.Token)
	return h
}

// grantTime estimates when a hold was granted, or returns zero if that is unknown.
//
// A token is normally the proposing client's clock. A token in the future was raised
// above an earlier one, so the time reported by a node is used instead. A node may
// have derived that time from the token as if it had issued it. Times older than
// MaxClockLead are therefore ignored: no token stays ahead of the clock for longer.
func grantTime(votes []nodeHolding, token int64) time.Time {
	if token == 0 { // a foreign hold has no token
		return time.Time{}
	}
	at := time.UnixMicro(token)
	if time.Until(at) < time.Second {
		return at
	}
	for _, v := range votes {
		if v.Token == token && time.Since(v.Since) < protocol.MaxClockLead {
			return v.Since
		}
	}
	return time.Time{}
}

// Tickets implements driver.Store. A quorum has no queue.
func (s *Store) Tickets(context.Context, string) ([]driver.Ticket, error) {
	return nil, fmt.Errorf("%w: this store cannot show who waits for a lock", driver.ErrRefused)
}

// Break implements driver.Store. It revokes the hold on each node with the token
// that this node reports.
func (s *Store) Break(ctx context.Context, name, owner string, token int64, now bool) error {
	if err := s.beginCall(); err != nil {
		return err
	}
	defer s.endCall()
	holdings, readErrs := s.inspectNodes(ctx, name)
	if !protocol.Confirmed(readErrs) {
		return s.driverError(&protocol.NoQuorumError{Errs: readErrs})
	}
	isTarget := func(votes []nodeHolding) bool {
		return votes[0].Owner == owner && mergeHoldings(votes, s.majority()).Token == token
	}
	if !slices.ContainsFunc(s.possibleHolds(holdings, readErrs), isTarget) {
		return driver.ErrGone
	}
	_, errs := queryAll(ctx, s, func(ctx context.Context, n *node) (struct{}, error) {
		i := slices.Index(s.nodes, n)
		hs, err := holdings[i], readErrs[i]
		if err != nil { // A node that did not reply in time may have the hold too, even with a later token.
			if err = n.Break(ctx, name, owner, token, now); errors.Is(err, driver.ErrGone) {
				hs, err = n.Inspect(ctx, name)
			}
		}
		if at := slices.IndexFunc(hs, func(h driver.Holding) bool { return h.Owner == owner }); at >= 0 {
			if err = n.Break(ctx, name, owner, hs[at].Token, now); errors.Is(err, driver.ErrGone) {
				err = nil // already released or revoked
			}
		}
		return struct{}{}, err
	})
	if !protocol.Confirmed(errs) {
		return fmt.Errorf("lock may be revoked on only some nodes: %w; try again", s.driverError(&protocol.NoQuorumError{Errs: errs}))
	}
	return nil
}
