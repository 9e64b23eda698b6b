package registry

import (
	"cmp"
	"encoding/json"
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
	More    int          `json:"more,omitempty"` // number of holds that did not fit

	// Wanted has locks that the client has asked for. Without it, a lock whose holds are all
	// short would not be listed, however long its queue.
	Wanted []string `json:"wanted,omitempty"`
}

type holdRecord struct {
	Name  string `json:"name"`
	Token int64  `json:"token"`
	Since int64  `json:"since"` // server time in Unix microseconds
}

const (
	recordFormat = 1
	// maxRecordSize limits the bytes that a record spends on holds.
	maxRecordSize = 2 << 20
	// holdOverhead is the size of an encoded holdRecord without its name.
	holdOverhead = 62
)

// emptyRecord returns this client's record without holds.
func (r *Registry) emptyRecord() clientRecord {
	c := r.client
	return clientRecord{
		Format: recordFormat,
		Host:   c.Host, PID: c.PID, Program: c.Program, Label: c.Label, Started: c.Started,
		Holds: []holdRecord{},
	}
}

// record returns the current record. The caller must hold r.mu.
func (r *Registry) record(clock *transport.ServerClock) clientRecord {
	rec := r.emptyRecord()
	for _, h := range r.holds {
		if h.listed {
			since := clock.At(h.since)
			rec.Holds = append(rec.Holds, holdRecord{Name: h.name, Token: h.token, Since: since})
		}
	}
	return rec
}

// encode returns the stored form of rec, with the oldest holds that fit.
func (rec clientRecord) encode() []byte {
	slices.SortFunc(rec.Holds, func(a, b holdRecord) int { return cmp.Compare(a.Since, b.Since) })
	size := 0
	for i, h := range rec.Holds {
		if size += holdOverhead + len(h.Name); size > maxRecordSize {
			rec.Holds, rec.More = rec.Holds[:i], len(rec.Holds)-i
			break
		}
	}
	text, err := json.Marshal(rec)
	if err != nil {
		panic(err) // the record contains only strings and numbers
	}
	return text
}

func (rec clientRecord) clientInfo(id string) driver.ClientInfo {
	return driver.ClientInfo{
		ID: id, Host: rec.Host, PID: rec.PID, Program: rec.Program, Label: rec.Label, Started: rec.Started,
	}
}
