package doctor

import (
	"context"
	"errors"
	"strconv"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// markLimit is the exclusive upper bound of a valid token mark, as in inline/mark.lua.
const markLimit = 9e15

// checkCounters reports how long token counters stay if no option says so.
func (d *Doctor) checkCounters(ctx context.Context) []driver.Finding {
	if !d.ShortCounters {
		return nil
	}
	n, err := d.Transport.Route(ctx, d.Keys.Mark(), transport.NeedHandshake)
	if err != nil {
		return nil // other checks report the cause
	}
	const cost = "token counters stay for 24 hours, which takes 12 MB for each new name per second"
	f := driver.Finding{Check: "counters", Severity: driver.Fine}
	switch mark, err := d.Transport.DoWithin(ctx, d.Timeout, d.readMark); {
	case mark < 0:
		f.Severity, f.Found = driver.Warning, "the key "+d.Keys.Mark()+" does not hold a token"
		f.Risk = "Without this mark, " + cost + "."
		f.Remedy = "Check that the server's clock is right, and delete the key."
	case !n.UsesMark():
		f.Found = cost + "; token_ttl changes that"
	case err != nil:
		f.Severity, f.Found = driver.Unchecked, "cannot read the token mark: "+err.Error()
	case mark > n.Clock.Now() && n.GrantTime(mark-time.Hour.Microseconds()).IsZero():
		f.Severity, f.Found = driver.Warning, "tokens are more than an hour ahead of the server's clock"
		f.Risk = "Until the clock catches up, token counters stay for up to 24 hours, and tokens would decrease after a loss of data."
		f.Remedy = "Check the server's clock. If it is right, set token_ttl to limit the counters' memory."
	default:
		f.Found = "token counters expire soon after their locks"
	}
	return []driver.Finding{f}
}

// readMark returns the token mark, 0 if there is none, or a negative number if it is corrupt.
func (d *Doctor) readMark(ctx context.Context) (int64, error) {
	mark, err := d.Client.Get(ctx, d.Keys.Mark()).Int64()
	switch _, malformed := errors.AsType[*strconv.NumError](err); {
	case errors.Is(err, redis.Nil):
		return 0, nil
	case malformed, redis.HasErrorPrefix(err, "WRONGTYPE "), mark >= markLimit:
		return -1, nil
	}
	return mark, err
}
