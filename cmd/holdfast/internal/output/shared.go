package output

import (
	"fmt"
	"slices"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
)

// The kinds of holders and waiters that need their own output.
const (
	KindRead   = "read"
	KindWrite  = "write"
	KindPermit = "permit"
)

// isShared reports whether a lock can have several holds of the given kind.
func isShared(kind string) bool { return kind == KindRead || kind == KindPermit }

// AllShared reports whether hs has holds, and all of them are readers or all are permits.
func AllShared(hs []holdfast.Holder) bool {
	return len(hs) > 0 && isShared(hs[0].Kind) && !slices.ContainsFunc(hs, func(h holdfast.Holder) bool { return h.Kind != hs[0].Kind })
}

// GroupShared splits hs, which is sorted by name. The shared holds of a lock form one
// group, and every other hold has its own.
func GroupShared(hs []holdfast.Holder) (groups [][]holdfast.Holder) {
	for len(hs) > 0 {
		n := 1
		for n < len(hs) && isShared(hs[0].Kind) && hs[n].Kind == hs[0].Kind && hs[n].Name == hs[0].Name {
			n++
		}
		groups, hs = append(groups, hs[:n]), hs[n:]
	}
	return groups
}

// summarize returns a hold that spans the shared holds hs and has only the details that
// they have in common.
func summarize(hs []holdfast.Holder) holdfast.Holder {
	sum := LastToExpire(hs)
	if len(hs) > 1 {
		sum.Token = 0
	}
	for _, h := range hs {
		if h.Host != sum.Host {
			sum.Host, sum.PID = "", 0
		}
		if h.PID != sum.PID {
			sum.PID = 0
		}
		if !h.Since.IsZero() && (sum.Since.IsZero() || h.Since.Before(sum.Since)) {
			sum.Since = h.Since
		}
		sum.Revoked = sum.Revoked && h.Revoked
	}
	return sum
}

// DescribeUsage returns "2 of 3 permits in use".
func DescribeUsage(u lockjson.Usage) string {
	if u.Limit == 0 {
		return Count(u.InUse, "permit") + " in use"
	}
	return fmt.Sprintf("%d of %s in use", u.InUse, Count(u.Limit, "permit"))
}

// usageRatio returns "2/3".
func usageRatio(u lockjson.Usage) string { return fmt.Sprintf("%d/%s", u.InUse, formatInt(u.Limit)) }

// HolderNoun returns the word for the owner of a shared hold.
func HolderNoun(kind string) string {
	if kind == KindRead {
		return "reader"
	}
	return "holder"
}

// Count returns "1 reader", "2 readers" and so on.
func Count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
