package protocol

import (
	"errors"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// A renewal that starts after the release fails, and the release still finishes.
func TestReleaseOvertakesRenewal(t *testing.T) {
	a := NewAttempt(3, "owner", time.Minute, func(above int64) int64 { return above + 1 })
	a.Adopt(7)
	var released, renewed []Result
	reqs := a.Release(0, func(v Result) { released = append(released, v) })
	if more := a.Renew(time.Minute, func(v Result) { renewed = append(renewed, v) }); len(more) > 0 {
		t.Errorf("Renew returned requests %+v, want none", more)
	}
	for _, req := range reqs {
		a.Handle(Reply{Request: req, Released: driver.Released{Freed: true}})
	}
	if len(released) != 1 || released[0].Err != nil || !released[0].Released.Freed {
		t.Errorf("release results = %+v, want one with Freed", released)
	}
	if len(renewed) != 1 || !errors.Is(renewed[0].Err, driver.ErrGone) {
		t.Errorf("renewal results = %+v, want one with ErrGone", renewed)
	}
}

// A repeated Unlock can overlap with a background release. Both get the result.
func TestConcurrentReleases(t *testing.T) {
	a := NewAttempt(3, "owner", time.Minute, func(above int64) int64 { return above + 1 })
	a.Adopt(7)
	var results []Result
	done := func(v Result) { results = append(results, v) }
	for _, req := range append(a.Release(0, done), a.Release(0, done)...) {
		a.Handle(Reply{Request: req, Released: driver.Released{Freed: true}})
	}
	if len(results) != 2 {
		t.Errorf("got %d release results, want 2", len(results))
	}
	for _, v := range results {
		if v.Err != nil || !v.Released.Freed {
			t.Errorf("release result = %+v, want Freed", v)
		}
	}
}

// A renewal reply that arrives during the release must not trigger a second release.
// That one would find no hold and report the lock as lost.
func TestRenewalDuringRelease(t *testing.T) {
	a := NewAttempt(3, "owner", time.Minute, func(above int64) int64 { return above + 1 })
	a.Adopt(7)
	var results []Result
	renewals := a.Renew(time.Minute, func(Result) {})
	releases := a.Release(0, func(v Result) { results = append(results, v) })
	for _, req := range renewals {
		if more := a.Handle(Reply{Request: req}); len(more) > 0 {
			t.Errorf("Handle(renewal reply) returned requests %+v, want none", more)
		}
	}
	for _, req := range releases {
		a.Handle(Reply{Request: req, Released: driver.Released{Freed: true}})
	}
	if len(results) != 1 || results[0].Err != nil || !results[0].Released.Freed {
		t.Errorf("release results = %+v, want one with Freed", results)
	}
}

// The second of two releases executes first, and its reply arrives last.
func TestReleasesOutOfOrder(t *testing.T) {
	a := NewAttempt(3, "owner", time.Minute, func(above int64) int64 { return above + 1 })
	a.Adopt(7)
	var results []Result
	done := func(v Result) { results = append(results, v) }
	first, second := a.Release(0, done), a.Release(0, done)
	for _, req := range first {
		a.Handle(Reply{Request: req})
	}
	for _, req := range second {
		a.Handle(Reply{Request: req, Released: driver.Released{Freed: true}})
	}
	if len(results) != 2 || !results[0].Released.Freed || !results[1].Released.Freed {
		t.Errorf("release results = %+v, want two with Freed", results)
	}
}

// The first release frees the lock, but its reply is lost. It times out only after the
// second release has replied that it found no hold.
func TestReleaseFailsLate(t *testing.T) {
	a := NewAttempt(3, "owner", time.Minute, func(above int64) int64 { return above + 1 })
	a.Adopt(7)
	var results []Result
	done := func(v Result) { results = append(results, v) }
	first, second := a.Release(0, done), a.Release(0, done)
	for _, req := range second {
		a.Handle(Reply{Request: req, Released: driver.Released{Token: 7}})
	}
	for _, req := range first {
		a.Handle(Reply{Request: req, Err: driver.ErrUnknown})
	}
	if len(results) != 2 || !results[0].Released.Freed || !results[1].Released.Freed {
		t.Errorf("release results = %+v, want two with Freed", results)
	}
}

// If a majority would vote for a greater token, the attempt raises the token without
// waiting for the other nodes.
func TestRaiseTokenSkipsPendingNodes(t *testing.T) {
	a := NewAttempt(5, "owner", time.Minute, func(above int64) int64 { return above + 1 })
	var results []Result
	reqs := a.Propose(func(v Result) { results = append(results, v) })
	for range 2 {
		var more []Request
		for i, req := range reqs[:3] {
			reply := Reply{Request: req}
			if req.Token <= 7 && i == 2 {
				reply.Err = &driver.Outdated{Last: 7}
			}
			more = append(more, a.Handle(reply)...)
		}
		if reqs = more; len(reqs) == 1 && reqs[0].Op == OpGrace {
			reqs = a.Handle(Reply{Request: reqs[0]})
		}
		if len(reqs) < 3 {
			break
		}
	}
	if len(results) != 1 || results[0].Err != nil || a.token != 8 {
		t.Errorf("token = %d, results = %+v; want token 8 and one success", a.token, results)
	}
}

// The last vote for a grant ends a little later than the others, but it renews nothing.
func TestRenewalWithoutRepliesFailsAfterLateVote(t *testing.T) {
	a := NewAttempt(3, "owner", time.Minute, func(above int64) int64 { return above + 1 })
	var results []Result
	done := func(v Result) { results = append(results, v) }
	sent := time.Now()
	for _, req := range a.Propose(done) {
		sent = sent.Add(time.Microsecond)
		a.Handle(Reply{Request: req, Sent: sent, ValidFor: time.Minute})
	}
	for _, req := range a.Renew(time.Minute, done) {
		a.Handle(Reply{Request: req, Err: driver.ErrUnavailable})
	}
	if len(results) != 2 || results[0].Err != nil || !errors.As(results[1].Err, new(*NoQuorumError)) {
		t.Errorf("results = %+v, want a grant and a NoQuorumError", results)
	}
}

// One node never had the hold, and a release in the background has freed another.
func TestRepeatedReleaseWaitsForTheDecidingReply(t *testing.T) {
	for _, last := range []driver.Released{{Freed: true}, {Token: 7}} {
		a := NewAttempt(3, "owner", time.Minute, nil)
		a.Adopt(7)
		var result Result
		for i, req := range a.Release(0, func(v Result) { result = v }) {
			a.Handle(Reply{Request: req, Released: []driver.Released{{}, {Token: 7}, last}[i]})
		}
		if result.Released.Token != 7 {
			t.Errorf("after %+v, the result is %+v, want the hold's own token", last, result)
		}
	}
}
