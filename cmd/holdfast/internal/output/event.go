package output

import (
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
)

// Event is one line of --json on standard error. Fields that do not apply are
// omitted.
type Event struct {
	Time   time.Time `json:"time"`
	Event  string    `json:"event"`            // listed in "holdfast help events"
	Name   string    `json:"name,omitempty"`   // the lock name
	Token  int64     `json:"token,omitempty"`  // the fencing token
	Holder *Holder   `json:"holder,omitempty"` // the current holder
	PID    int       `json:"pid,omitempty"`    // the command's process ID
	Signal string    `json:"signal,omitempty"` // the signal sent to the command
	Code   *int      `json:"code,omitempty"`   // the exit code of the command or of holdfast
	Waited *float64  `json:"waited,omitempty"` // seconds
	Held   *float64  `json:"held,omitempty"`   // seconds
	TTL    *float64  `json:"ttl,omitempty"`    // seconds

	TokenString string `json:"token_string,omitempty"` // set by Emit if Token is too large for a JSON number

	// These fields describe Holder, as in Blockers. Without one, Kind is that of the run.
	Kind          string `json:"kind,omitempty"`
	Readers       int    `json:"readers,omitempty"`
	WriterWaiting bool   `json:"writer_waiting,omitempty"`
	Reserved      bool   `json:"reserved,omitempty"`

	StaysOutUntil time.Time `json:"stays_out_until,omitzero"` // after the store has lost the lock

	// These fields are for a semaphore.
	Permits int `json:"permits,omitempty"` // of the run
	lockjson.Usage
	Holders      int  `json:"holders,omitempty"`
	WaitersAhead bool `json:"waiters_ahead,omitempty"`

	// These fields are for --schedule and --every.
	Due        *time.Time `json:"due,omitempty"` // when the next run may start
	Tick       time.Time  `json:"tick,omitzero"`
	Attempt    int        `json:"attempt,omitempty"`     // of this run, from 1
	Overtaken  bool       `json:"overtaken,omitempty"`   // Tick was missed, because a later one has started
	StandingBy bool       `json:"standing_by,omitempty"` // the run waits or has waited for another attempt

	// These fields are for cron.
	Outcome  holdfast.Outcome `json:"outcome,omitempty"`
	Manual   bool             `json:"manual,omitempty"`
	LastTick time.Time        `json:"last_tick,omitzero"` // of several that were missed
	Line     int              `json:"line,omitempty"`     // of the crontab
	Output   string           `json:"output,omitempty"`   // the masked end of a failed run's output

	lockjson.Stored // the last run or the latch of a name that is not held

	Deadlock []lockjson.DeadlockMember `json:"deadlock,omitempty"`

	Queue   []lockjson.Waiter `json:"queue,omitempty"`   // the waiters of a lock that show found reserved
	Message string            `json:"message,omitempty"` // human-readable text
}
