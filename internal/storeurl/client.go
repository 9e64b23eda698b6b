package storeurl

import (
	"slices"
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
	_, epoch, _ := cutEpoch(params)
	return epoch
}

// TTL returns the default TTL that a URL sets, or 0. The store reports a malformed URL.
func TTL(raw string) time.Duration {
	params, _ := parseQuery(split(raw))
	_, ttl, _ := cutTTL(params)
	return ttl
}

func cutEpoch(params []Param) (others []Param, epoch *uint8, _ error) {
	isEpoch := func(p Param) bool { return p.Name == EpochParam }
	i := slices.IndexFunc(params, isEpoch)
	if i < 0 {
		return params, nil, nil
	}
	n, err := strconv.ParseUint(usertext.Clean(params[i].Value), 10, 8)
	if others = slices.Delete(params, i, i+1); err != nil || slices.ContainsFunc(others, isEpoch) {
		return nil, nil, lockerr.Invalid("parameter epoch must be set once, to a number from 0 to 255")
	}
	return others, new(uint8(n)), nil
}

func cutTTL(params []Param) (others []Param, ttl time.Duration, err error) {
	isTTL := func(p Param) bool { return p.Name == TTLParam }
	i := slices.IndexFunc(params, isTTL)
	if i < 0 {
		return params, 0, nil
	}
	if ttl, err = params[i].Duration(); err != nil {
		return nil, 0, err
	}
	if others = slices.Delete(params, i, i+1); ttl <= 0 || slices.ContainsFunc(others, isTTL) {
		return nil, 0, lockerr.Invalid("parameter ttl must be set once, to a positive duration such as 80s")
	}
	return others, ttl, nil
}
