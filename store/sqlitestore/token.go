package sqlitestore

import (
	"database/sql"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/database"
)

// All names take their tokens from the floor, so a free name needs no row. Older clients
// keep a counter for each name, and use the floor only for a name that has none.

// maxToken is the largest integer that JSON parsers in all languages represent
// exactly.
const maxToken = 1<<53 - 1

// idleRetention is how long older clients keep the counter of a free name.
const idleRetention = 24 * time.Hour

// maxBlock keeps tokens from running ahead of the clock when clients take turns. The
// transactions of a grant and its release take more than this many microseconds, and all
// names share one writer.
const maxBlock = 64

// pace delays a grant until a microsecond has passed for each token of this client's previous
// one. Otherwise the grants of a group would bring tokens ahead of the clock, on which they
// rely after a loss of data.
func (c *change) pace(block int64) {
	now := c.odb.clock.Uptime() // Now is too coarse on Windows
	for now < c.odb.nextGrant { // too short for a sleep
		now = c.odb.clock.Uptime()
	}
	c.odb.nextGrant = now + block*int64(time.Microsecond)
}

// blockSize returns the number of tokens to reserve for r.
func blockSize(r driver.Request) int64 { return int64(min(max(r.Block, 1), maxBlock)) }

// nextToken returns the last of the next block of tokens. Tokens are at least the Unix
// time in microseconds, so that they keep increasing after the database is deleted.
func (n lockRecord) nextToken(floor, block int64) (int64, error) {
	last := max(n.counter, n.floor, floor, time.Now().UnixMicro()-1)
	if last > maxToken-block {
		return 0, fmt.Errorf("%w: token %d has reached the limit of %d; move all clients to another directory", driver.ErrCorrupt, last, int64(maxToken))
	}
	return last + block, nil
}

// saveToken records a granted token. It also purges a few counters of idle names.
func saveToken(q *database.Queries, name string, n lockRecord, token int64) error {
	if n.counter != 0 {
		if err := q.Exec("delete_name", name); err != nil {
			return err
		}
	}
	if cutoff := time.Now().Add(-idleRetention).Unix() / 3600; n.oldestUse < cutoff {
		err := q.Each("purge_names", []any{cutoff}, func(row *sql.Rows) error {
			var purged int64
			err := row.Scan(&purged)
			token = max(token, purged)
			return err
		})
		if err != nil {
			return err
		}
	}
	return q.Exec("raise_floor", token)
}
