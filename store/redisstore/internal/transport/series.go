package transport

import (
	"slices"

	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
)

// A series is the operations of a merged call that differ only in their locks and owners.
// It sends the other arguments once, and batch.lua checks all its keys at once.
type series struct {
	calls []*pendingCall

	// The strictest limits among the operations apply to all.
	notAfter, floor int64
}

// divide sorts operations into series. Those on one lock keep their order.
func divide(group []*pendingCall) []series {
	all := make([]series, 0, 2)
	for i, p := range group {
		op := p.call.op
		s := seriesFor(all, op)
		if s == nil {
			all = append(all, series{make([]*pendingCall, 0, min(len(group)-i, 2*minSplitSize)), op.NotAfter, op.Floor})
			s = &all[len(all)-1]
		}
		s.calls, s.notAfter, s.floor = append(s.calls, p), min(s.notAfter, op.NotAfter), max(s.floor, op.Floor)
	}
	return all
}

// seriesFor returns the series that op can join, or nil.
func seriesFor(all []series, op *opState) *series {
	for i, s := range slices.Backward(all) {
		if op.resembles(s.calls[0].call.op) {
			return &all[i]
		}
		if slices.ContainsFunc(s.calls, func(p *pendingCall) bool { return p.call.op.Counter == op.Counter }) {
			break
		}
	}
	return nil
}

// maxSpread limits, in microseconds, how far the deadlines and floors in a series may be from
// those of its first operation. One that is nearly late must not make the others fail.
const maxSpread = 5000

func (op *opState) resembles(first *opState) bool {
	near := func(a, b int64) bool { return max(a-b, b-a) <= maxSpread }
	return op.Code == first.Code && op.Millis == first.Millis && op.Ticket == first.Ticket &&
		near(op.NotAfter, first.NotAfter) && near(op.Floor, first.Floor)
}

// words returns an upper bound for the number of keys and arguments.
func (s *series) words() int {
	if s.calls[0].call.Script.Grants {
		return len(s.calls)*(opKeys+1) + 2 + acquireArgs
	}
	return len(s.calls)*(opKeys+2) + 2 + releaseArgs
}

func (s *series) appendKeys(args []any) []any {
	n, at := len(s.calls), len(args)
	args = append(args, make([]any, opKeys*n)...)
	for i, p := range s.calls {
		op := p.call.op
		args[at+i], args[at+n+i], args[at+2*n+i] = &op.Lock, &op.Counter, &op.Queue
	}
	return args
}

func (s *series) appendArgs(args []any) []any {
	first, acquires := s.calls[0].call.op, s.calls[0].call.Script.Grants
	if len(s.calls) > 1 {
		args = append(args, "*", len(s.calls))
	}
	args = append(args, &first.Code, &first.Owner, &first.Millis)
	if acquires {
		args = append(args, &s.notAfter, &s.floor, &first.Ticket)
	} else {
		args = append(args, &first.Channel)
	}
	for _, p := range s.calls[1:] {
		if args = append(args, &p.call.op.Owner); !acquires {
			args = append(args, &p.call.op.Channel)
		}
	}
	return args
}

// series returns the result of series i, given that of a call with n series.
func (res Result) series(i, n int) Result {
	if _, bare := res.Value.(int64); res.Err != nil || bare && n == 1 {
		return res
	}
	fields, _ := res.Value.([]any)
	ok := len(fields) == n+1
	if ok {
		res.time, ok = fields[0].(int64)
	}
	if !ok {
		return res.unexpected()
	}
	res.Value = fields[i+1]
	return res
}

// operation returns the result of operation i, given that of a series of n.
func (res Result) operation(i, n int) Result {
	if _, common := res.Value.(int64); res.Err != nil || common {
		return res
	}
	if n > 1 {
		results, _ := res.Value.([]any)
		if len(results) != n {
			return res.unexpected()
		}
		res.Value = results[i]
	}
	if table, _ := res.Value.([]any); len(table) == 2 && table[0] == "error" {
		text, _ := table[1].(string)
		return Result{Err: replyError(text)}
	}
	return res
}

func (res Result) unexpected() Result { return Result{Err: script.NewReply(res.Value).Unexpected()} }
