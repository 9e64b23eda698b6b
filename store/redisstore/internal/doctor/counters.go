package doctor

import (
	"context"
	"errors"
	"strconv"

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
	switch corrupt, err := request(ctx, d, d.markCorrupt); {
	case corrupt:
		f.Severity, f.Found = driver.Warning, "the key "+d.Keys.Mark()+" does not hold a token"
		f.Risk = "Without this mark, " + cost + "."
		f.Remedy = "Check that the server's clock is right, and delete the key."
	case !n.UsesMark():
		f.Found = cost + "; token_ttl changes that"
	case err != nil:
		f.Severity, f.Found = driver.Unchecked, "cannot read the token mark: "+err.Error()
	default:
		f.Found = "token counters expire soon after their locks"
	}
	return []driver.Finding{f}
}

func (d *Doctor) markCorrupt(ctx context.Context) (bool, error) {
	text, err := d.Client.Get(ctx, d.Keys.Mark()).Result()
	switch {
	case errors.Is(err, redis.Nil):
		return false, nil
	case redis.HasErrorPrefix(err, "WRONGTYPE "):
		return true, nil
	case err != nil:
		return false, err
	}
	mark, err := strconv.ParseUint(text, 10, 64)
	return err != nil || mark >= markLimit, nil
}
