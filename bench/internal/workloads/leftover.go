package workloads

import (
	"io/fs"
	"path/filepath"
	"strings"

	"github.com/holdfast-go/holdfast/bench/internal/contestants"
)

// leftover measures what remains in a store some time after a client used many names once.
var leftover = Workload{
	Name: "leftover", Title: "names used once", once: true,
	Columns: []Column{{"left", "MB left after 2 minutes"}, {"first", "MB when the client exits"}},
	measure: func(t *trial) Values {
		empty := t.storedMB()
		w := t.startWorker(defaultTTL)
		w.call(contestants.Request{Op: contestants.OpUse, N: t.contestant.Size})
		w.stop()
		return Values{"empty": empty, "first": t.storedMB() - empty}
	},
	afterIdle: func(t *trial, v Values) Values {
		v["left"] = t.storedMB() - v["empty"]
		return v
	},
}

// storedMB returns the memory of a Redis server, or the size of a SQLite store's files.
func (t *trial) storedMB() float64 {
	if t.onRedis() {
		return t.redisUsage().memory / 1e6
	}
	var size int64
	t.check(filepath.Walk(strings.TrimPrefix(t.url, "sqlite:"), func(_ string, file fs.FileInfo, err error) error {
		if err == nil {
			size += file.Size()
		}
		return err
	}))
	return float64(size) / 1e6
}
