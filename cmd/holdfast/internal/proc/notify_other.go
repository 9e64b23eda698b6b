//go:build !linux

package proc

// RelayNotices returns target, because only Linux has systemd.
func RelayNotices(target string) (addr string, stop func()) { return target, func() {} }
