package pubsub

// A Mode says how messages are published. Its value lists the commands and is passed to
// the scripts.
type Mode string

const (
	Global  Mode = "PUBLISH"  // reaches every node of a cluster
	Sharded Mode = "SPUBLISH" // reaches only the node that serves the channel's slot
	Both    Mode = "SPUBLISH PUBLISH"
)

// UsesGlobal reports whether m includes PUBLISH.
func (m Mode) UsesGlobal() bool { return m != Sharded }

// UsesSharded reports whether m includes SPUBLISH.
func (m Mode) UsesSharded() bool { return m != Global }
