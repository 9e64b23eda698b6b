// Package stack grows the stacks of goroutines that live for one request.
package stack

import "runtime"

// Grow grows a new goroutine's stack to the 16 KB that a request needs. Otherwise the
// runtime doubles it three times, with more frames to copy each time. That takes about
// 10 µs, as much as the rest of an acquisition.
//
//go:noinline
func Grow() {
	var buf [8 << 10]byte
	runtime.KeepAlive(&buf)
}
