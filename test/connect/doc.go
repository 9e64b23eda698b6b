// Package connect tests how the stores find a server that replies, and what they report if
// there is none.
package connect
