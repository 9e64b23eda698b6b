// Package shardgroup recognizes the locks of package shard, so that the command and the console
// can show them as a group. The store has no record of a group, only its locks.
package shardgroup

import (
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/shard"
)

// A Group says who serves the shards. Its JSON is a compatibility promise.
type Group struct {
	Shards   int      `json:"shards"`
	Served   int      `json:"served"`
	Unserved []int    `json:"unserved"`
	Workers  []Worker `json:"workers"` // in the order of the permits
}

// A Worker is a client with a permit. It stands for all of that client's workers.
type Worker struct {
	Permit holdfast.Holder `json:"-"`
	Owner  string          `json:"owner"`
	Shards []int           `json:"shards"`
}

// Name returns the name of the lock of shard i.
func Name(group string, i int) string { return group + "/" + strconv.Itoa(i) }

// Split is the inverse of Name.
func Split(name string) (group string, i int, ok bool) {
	group, number, _ := strings.CutLast(name, "/")
	i, err := strconv.Atoi(number)
	if err != nil || i < 0 {
		return "", 0, false
	}
	return group, i, name == Name(group, i)
}

// Size returns the number of shards if the holds of a lock could be those of workers, or else 0.
func Size(holds []holdfast.Holder) int {
	other := func(h holdfast.Holder) bool { return h.Permits != 1 || h.Foreign }
	if len(holds) == 0 || holds[0].Limit > shard.MaxShards || slices.ContainsFunc(holds, other) {
		return 0
	}
	return holds[0].Limit
}

// New returns the group of the given permits, whose Size is not 0. A shard is served if the client
// of a permit has its mutex, which is among holds.
func New(permits, holds []holdfast.Holder) *Group {
	g := &Group{Shards: Size(permits), Unserved: []int{}}
	workerOf := make(map[string]int)
	for _, p := range permits {
		if _, seen := workerOf[p.Owner]; !seen {
			workerOf[p.Owner] = len(g.Workers)
			g.Workers = append(g.Workers, Worker{p, p.Owner, []int{}})
		}
	}
	owners := make(map[int]string)
	for _, h := range holds {
		if _, i, ok := Split(h.Name); ok && h.Kind == "mutex" && !h.Resting {
			owners[i] = h.Owner
		}
	}
	for i := range g.Shards {
		owner, held := owners[i]
		if w, member := workerOf[owner]; held && member {
			g.Workers[w].Shards = append(g.Workers[w].Shards, i)
			g.Served++
		} else {
			g.Unserved = append(g.Unserved, i)
		}
	}
	return g
}

// Certain reports whether g cannot be an ordinary semaphore whose holders each lock a numbered
// slot, such as a device. It has the given number of permits.
func (g *Group) Certain(permits int) bool { return g.Served > permits }

// Likely is like Certain, but also accepts a group that has a worker for each shard.
func (g *Group) Likely(permits int) bool {
	return g.Certain(permits) || g.Served > 0 && permits == g.Shards
}

// Ranges formats ascending numbers, as in "0-2, 7".
func Ranges(numbers []int) string {
	var parts []string
	for len(numbers) > 0 {
		n := 1
		for n < len(numbers) && numbers[n] == numbers[0]+n {
			n++
		}
		part := strconv.Itoa(numbers[0])
		if n > 1 {
			part += "-" + strconv.Itoa(numbers[n-1])
		}
		parts, numbers = append(parts, part), numbers[n:]
	}
	return strings.Join(parts, ", ")
}
