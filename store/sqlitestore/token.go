package sqlitestore

import (
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// All names take their tokens from the floor, so a free name needs no row. A database may also
// have the counters that v0.1.0 stored for each name. A grant continues above them all, and deletes
// them. Doing so only when a client registers would repeat the tokens of a counter written later.

// maxToken is the largest integer that JSON parsers in all languages represent
// exactly.
const maxToken = 1<<53 - 1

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
	last := max(n.floor, floor, time.Now().UnixMicro()-1)
	if last > maxToken-block {
		return 0, fmt.Errorf("%w: token %d has reached the limit of %d; move all clients to another directory", driver.ErrCorrupt, last, int64(maxToken))
	}
	return last + block, nil
}

// saveToken makes a granted token the floor.
func (c *change) saveToken(token int64) error {
	if c.hasCounters {
		if err := c.q.Exec("delete_counters"); err != nil {
			return err
		}
	}
	c.floor, c.hasCounters = token, false // for the next share
	return c.q.Exec("raise_floor", token)
}
