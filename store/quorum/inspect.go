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
	"github.com/holdfast-go/holdfast/store/quorum/internal/protocol"
)

// nodeNames lists the nodes in votes, in their configured order.
func (s *Store) nodeNames(votes []nodeHolding) string {
	var names []string
	for i, n := range s.nodes {
		if slices.ContainsFunc(votes, func(v nodeHolding) bool { return v.node == i }) {
			names = append(names, n.name)
		}
	}
	return strings.Join(names, ", ")
}

// nodeHolding is a hold as reported by one node.
type nodeHolding struct {
	node int
	driver.Holding
}

// Inspect implements driver.Store. It returns the holds that are on a majority of
// the nodes, assuming that unreachable nodes have them too. A hold that needs this
// assumption is marked Unsure. If a majority is unreachable and the other nodes have no
// holds, it fails, because a minority cannot prove that a lock is free.
func (s *Store) Inspect(ctx context.Context, name string) ([]driver.Holding, error) {
	if err := s.beginCall(); err != nil {
		return nil, err
	}
	defer s.endCall()
	return s.majorityHoldings(s.groupHoldings(s.inspectNodes(ctx, name)))
}

// majorityHoldings converts the result of groupHoldings to that of Inspect.
func (s *Store) majorityHoldings(all map[string][]nodeHolding, unreachable int, err error) ([]driver.Holding, error) {
	var found []driver.Holding
	for _, votes := range all {
		if len(votes)+unreachable >= s.majority() {
			h := mergeHoldings(votes, s.majority())
			h.Votes, h.Unsure = s.nodeNames(votes), len(votes) < s.majority()
			found = append(found, h)
		}
	}
	if len(found) == 0 {
		return nil, err
	}
	slices.SortFunc(found, func(a, b driver.Holding) int { return cmp.Compare(a.Name, b.Name) })
	return found, nil
}

// inspectNodes returns each node's holds and error.
func (s *Store) inspectNodes(ctx context.Context, name string) ([][]driver.Holding, []error) {
	return queryAll(ctx, s, func(ctx context.Context, n *node) ([]driver.Holding, error) { return n.Inspect(ctx, name) })
}

// groupHoldings returns, by lock name, the holds of the owner with the most nodes. If a
// majority is unreachable, it returns an error along with the partial result.
func (s *Store) groupHoldings(holdings [][]driver.Holding, errs []error) (all map[string][]nodeHolding, unreachable int, err error) {
	owners := map[string]map[string][]nodeHolding{}
	for i, hs := range holdings {
		if errs[i] != nil {
			unreachable++
			continue
		}
		for _, h := range hs {
			if owners[h.Name] == nil {
				owners[h.Name] = map[string][]nodeHolding{}
			}
			owners[h.Name][h.Owner] = append(owners[h.Name][h.Owner], nodeHolding{i, h})
		}
	}
	if !protocol.Confirmed(errs) {
		err = s.driverError(&protocol.NoQuorumError{Errs: errs})
	}
	all = map[string][]nodeHolding{}
	for name, byOwner := range owners {
		for _, votes := range byOwner {
			if len(votes) > len(all[name]) {
				all[name] = votes
			}
		}
	}
	return all, unreachable, err
}

// mergeHoldings combines the nodes' reports of one hold. The hold lasts as long as a
// majority keeps it. The most common token wins, because a repaired node may report a
// later one.
func mergeHoldings(votes []nodeHolding, majority int) driver.Holding {
	slices.SortFunc(votes, func(a, b nodeHolding) int { return cmp.Compare(b.Left, a.Left) })
	h := votes[min(majority, len(votes))-1].Holding
	h.MostLeft = votes[0].Left
	most := 0
	for _, v := range votes {
		n := 0
		for _, x := range votes {
			if x.Token == v.Token {
				n++
			}
		}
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
	all, unreachable, err := s.groupHoldings(holdings, readErrs)
	if err != nil {
		return err
	}
	votes := all[name]
	if len(votes)+unreachable < s.majority() || len(votes) == 0 || votes[0].Owner != owner || mergeHoldings(votes, s.majority()).Token != token {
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
