// Package watchdog starts a command on Unix through a helper process, which kills the
// command's processes if the caller dies or lets a deadline pass.
//
// The watchdog is the command's parent, so the command is never unprotected. It has
// its own process group and name, so signals that are meant for the caller miss it.
//
// The watchdog is the caller's executable. It runs from this package's init function,
// before larger packages are initialized, so this package must import little. On
// Linux it avoids reflect and strings, and with them fmt, encoding/binary and
// golang.org/x/sys. Any of these would put about fifty more packages before it.
package watchdog
