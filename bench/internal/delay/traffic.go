package delay

import "sync/atomic"

// Traffic counts what one or more proxies have forwarded.
type Traffic struct {
	Connections atomic.Int64
	Requests    atomic.Int64 // the clients' writes; those that arrive together count as one
	Bytes       atomic.Int64 // in both directions
}
