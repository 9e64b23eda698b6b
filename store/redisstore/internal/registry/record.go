package registry

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// clientRecord is the stored JSON form of a record. Fields may be added but never
// changed or removed.
type clientRecord struct {
	Format  int          `json:"format"`
	Host    string       `json:"host"`
	PID     int          `json:"pid"`
	Program string       `json:"program"`
	Label   string       `json:"label,omitempty"`
	Started time.Time    `json:"started"`
	Holds   []holdRecord `json:"holds"`
	More    int          `json:"more,omitempty"` // number of holds beyond maxListedHolds
}

type holdRecord struct {
	Name  string `json:"name"`
	Token int64  `json:"token"`
	Since int64  `json:"since"` // server time in Unix microseconds
}

const (
	recordFormat   = 1
	maxListedHolds = 1000
)

// record returns the current record. The caller must hold r.mu.
func (r *Registry) record(clock *transport.ServerClock) clientRecord {
	c := r.client
	rec := clientRecord{
		Format: recordFormat,
		Host:   c.Host, PID: c.PID, Program: c.Program, Label: c.Label, Started: c.Started,
		Holds: []holdRecord{},
	}
	for _, h := range r.holds {
		if h.listed {
			since := clock.At(h.since)
			rec.Holds = append(rec.Holds, holdRecord{Name: h.name, Token: h.token, Since: since})
		}
	}
	slices.SortFunc(rec.Holds, func(a, b holdRecord) int { return cmp.Compare(a.Since, b.Since) })
	if n := len(rec.Holds); n > maxListedHolds {
		rec.Holds, rec.More = rec.Holds[:maxListedHolds], n-maxListedHolds
	}
	return rec
}

func (rec clientRecord) clientInfo(id string) driver.ClientInfo {
	return driver.ClientInfo{
		ID: id, Host: rec.Host, PID: rec.PID, Program: rec.Program, Label: rec.Label, Started: rec.Started,
	}
}
