package agent

import (
	"cmp"
	"hash/maphash"
	"time"
)

const (
	maxRemembered = 100_000
	rememberFor   = 2 * time.Minute
)

// An idHash stands for an ID. If two IDs had the same hash, the later one would get the reply
// of a lease that has ended, and never a grant. With 128 bits and random seeds, that takes about
// 10^33 calls, and a caller cannot aim for it.
type idHash [2]uint64

var idSeeds = [2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}

func hashID(id string) idHash {
	return idHash{maphash.String(idSeeds[0], id), maphash.String(idSeeds[1], id)}
}

// endedIDs remembers why each lease ended or was refused. A released lease takes no pointer,
// because the garbage collector of a busy agent would follow 100,000 of them in each cycle.
type endedIDs struct {
	start   time.Time
	all     map[idHash]struct{}
	reasons map[idHash]*problem // those other than errReleased
	oldest  []endedID           // the keys of all, in order
}

type endedID struct {
	hash idHash
	at   time.Duration // since start
}

func newEndedIDs() *endedIDs {
	return &endedIDs{start: time.Now(), all: make(map[idHash]struct{}), reasons: make(map[idHash]*problem)}
}

// reason returns nil for an ID that is unknown or forgotten.
func (e *endedIDs) reason(id string) *problem {
	hash := hashID(id)
	if _, ok := e.all[hash]; !ok {
		return nil
	}
	return cmp.Or(e.reasons[hash], errReleased)
}

// add forgets IDs early rather than limit the rate. A very late copy of a PUT can then
// take a lock that nobody uses, until its promise ends.
func (e *endedIDs) add(id string, reason *problem) {
	hash, now := hashID(id), time.Since(e.start)
	for len(e.oldest) >= maxRemembered || len(e.oldest) > 0 && now-e.oldest[0].at > rememberFor {
		delete(e.all, e.oldest[0].hash)
		delete(e.reasons, e.oldest[0].hash)
		e.oldest = e.oldest[1:]
	}
	e.all[hash] = struct{}{}
	e.oldest = append(e.oldest, endedID{hash, now})
	if reason != errReleased {
		e.reasons[hash] = reason
	}
}
