package deadlock

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/holdfast-go/holdfast/internal/engine"
)

// maxCalls is how many of a client's waiting calls are recorded and checked.
const maxCalls = 100

// An entry is a call that is recorded. It also stands for other calls that are stuck if it is.
type entry struct {
	*call
	holds  []Hold         // sorted by fingerprint
	others []*call        // they want the same
	more   map[string]int // see Wait.More
}

// A likeness is what several calls have in common: what they want, and something that they hold.
type likeness struct {
	key            engine.Key
	permits, limit int
	held           string
}

func (e *entry) likeness(held []string) likeness {
	return likeness{e.Key, e.Permits, e.Capacity, strings.Join(held, "\x00")}
}

func (e *entry) fingerprints() (list []string) {
	for _, h := range e.holds {
		list = append(list, h.Fingerprint)
	}
	return list
}

// semaphores returns the sorted names of those of which e holds permits.
func (e *entry) semaphores() (names []string) {
	for _, h := range e.holds {
		if h.Permits > 0 {
			names = append(names, h.Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// shape is the same for all holders of some semaphores that want the same.
func (e *entry) shape() likeness { return e.likeness(e.semaphores()) }

// selectCalls returns the entries for calls, which are oldest first. They fit into one record.
func (d *Detector) selectCalls(calls []*call) []*entry {
	entries := shapesFirst(d.distinct(calls))
	n := d.fitting(entries)
	summarize(entries[:n], entries[n:])
	return entries[:n]
}

// distinct returns one entry for all calls that want the same and have the same holds.
func (d *Detector) distinct(calls []*call) (entries []*entry) {
	known := make(map[likeness]*entry)
	for _, c := range calls {
		holds := d.holdsOf(c)
		if len(holds) == 0 {
			continue
		}
		slices.SortFunc(holds, func(a, b Hold) int { return strings.Compare(a.Fingerprint, b.Fingerprint) })
		e := &entry{call: c, holds: slices.Compact(holds)}
		key := e.likeness(e.fingerprints())
		if first := known[key]; first != nil {
			first.others = append(first.others, c)
			continue
		}
		known[key], entries = e, append(entries, e)
	}
	return entries
}

// shapesFirst moves the oldest entry of each shape to the front, so that the many holders of one
// semaphore cannot crowd out the rest of their cycle. It leaves half of the places to the oldest
// entries, because a wait in a deadlock outlasts the others.
func shapesFirst(entries []*entry) []*entry {
	var front, back []*entry
	known := make(map[likeness]bool)
	for _, e := range entries {
		if shape := e.shape(); !known[shape] && len(front) < maxCalls/2 {
			known[shape], front = true, append(front, e)
		} else {
			back = append(back, e)
		}
	}
	return append(front, back...)
}

// fitting returns how many of the first entries have room in a record.
func (d *Detector) fitting(entries []*entry) int {
	size := 0
	for i, e := range entries {
		// These fields are as long as they can become.
		w := d.describe(e.call, e.fingerprints())
		w.Written, w.Seen, w.More = w.Since, Cycle{}.id(), make(map[string]int)
		for _, name := range e.semaphores() {
			w.More[name] = 1e6
		}
		data, _ := json.Marshal(w) // cannot fail for this type
		if size += len(data) + 1; size >= maxEncoded || i == maxCalls {
			return i
		}
	}
	return len(entries)
}

// summarize adds each of the omitted entries to the first recorded one of its shape. A permit
// counts only once, however many calls hold it.
func summarize(recorded, omitted []*entry) {
	byShape, counted := make(map[likeness]*entry), make(map[string]bool)
	for _, e := range slices.Backward(recorded) {
		byShape[e.shape()] = e
		for _, h := range e.holds {
			counted[h.Fingerprint] = true
		}
	}
	for _, e := range omitted {
		first := byShape[e.shape()]
		if first == nil {
			continue
		}
		first.others = append(append(first.others, e.call), e.others...)
		for _, h := range e.holds {
			if h.Permits == 0 || counted[h.Fingerprint] {
				continue
			}
			if first.more == nil {
				first.more = make(map[string]int)
			}
			first.more[h.Name] += h.Permits
			counted[h.Fingerprint] = true
		}
	}
}
