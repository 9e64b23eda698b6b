package storeurl

import (
	"slices"
	"strconv"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/usertext"
)

// EpochParam sets the fencing epoch. It concerns the client and not the store, so it is not
// among the Params of a URL.
const EpochParam = "epoch"

// Epoch returns the epoch that a URL sets, or nil. The store reports a malformed URL.
func Epoch(raw string) *uint8 {
	params, _ := parseQuery(split(raw))
	_, epoch, _ := cutEpoch(params)
	return epoch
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
