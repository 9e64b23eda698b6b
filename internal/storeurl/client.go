package storeurl

import (
	"strconv"
	"time"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/usertext"
)

// These parameters concern the client and not the store, so they are not among the Params of a URL.
const (
	EpochParam = "epoch" // the fencing epoch
	TTLParam   = "ttl"   // the default TTL
)

var clientParams = []string{EpochParam, TTLParam}

// Epoch returns the epoch that a URL sets, or nil. The store reports a malformed URL.
func Epoch(raw string) *uint8 {
	params, _ := parseQuery(split(raw))
	epoch, _, _ := parseClientParams(params)
	return epoch
}

// TTL returns the default TTL that a URL sets, or 0. The store reports a malformed URL.
func TTL(raw string) time.Duration {
	params, _ := parseQuery(split(raw))
	_, ttl, _ := parseClientParams(params)
	return ttl
}

func parseClientParams(params []Param) (epoch *uint8, ttl time.Duration, _ error) {
	for _, p := range params {
		switch p.Name {
		case EpochParam:
			n, err := strconv.ParseUint(usertext.Clean(p.Value), 10, 8)
			if err != nil || epoch != nil {
				return nil, 0, lockerr.Invalid("parameter epoch must be set once, to a number from 0 to 255")
			}
			epoch = new(uint8(n))
		case TTLParam:
			d, err := p.Duration()
			if err != nil {
				return nil, 0, err
			}
			if d <= 0 || ttl != 0 {
				return nil, 0, lockerr.Invalid("parameter ttl must be set once, to a positive duration such as 80s")
			}
			ttl = d
		}
	}
	return epoch, ttl, nil
}
