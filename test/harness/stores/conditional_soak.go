//go:build soak

package stores

// conditionalExempt has the exemptions of the servers behind kvstore.
var conditionalExempt = map[string]string{
	"B019RepeatedUnlock/tcp":         "after a lost reply, the store reads the outcome, and the first Unlock succeeds",
	"B037LostAcquireReply/tcp":       severalRequests,
	"B037LostAcquireReply/retry/tcp": severalRequests,
	"B177ForeignOwner":               textOwners,
}
