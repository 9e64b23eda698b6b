// Package sqlitestore stores locks in a local directory, for the processes of one
// machine. It needs no server or installation.
//
// The directory contains a SQLite database and a few empty files. Locks exclude all
// processes that use the same directory. By default these are the processes of one
// user; with Options.System, those of the directory's group.
//
// # Guarantees
//
// Expiry uses the machine's monotonic clock, which is unaffected by wall clock changes
// and stops during suspend. Each client keeps a file locked for its lifetime.
// When its process dies, including by kill -9 or a reboot, its locks are available
// immediately. The store does not rely on process IDs, and works across PID and time
// namespaces.
//
// Clients get a lock in order of arrival. A release hands it to the first waiter and
// notifies that waiter through a named pipe. On Linux, the next in line learns of the
// holder's death through inotify. On other systems, or if inotify fails, it polls four
// times a second. Readers and writers share that queue, and the readers at its front get
// the lock together. So do the waiters for a semaphore whose permits fit. On Windows,
// all waiters poll.
//
// Detached locks and the state of elections, runs per period and latches outlive their
// process and survive a reboot. Across a reboot, their time is measured on the wall clock.
//
// # Limitations
//
// A write to the database takes a fraction of a millisecond, or about one if concurrent
// calls share it. A process that is stopped (SIGSTOP) during a write blocks all other
// writers until it resumes or dies.
//
// On macOS and FreeBSD, a program that uses the store must not open the directory's
// files, for example to back them up. Closing them drops SQLite's file locks.
//
// Deleting or replacing the directory or database loses all its locks. Holders detect
// this by their next renewal, and tokens restart from the wall clock. A power loss may
// undo the most recent grants, but it also kills their holders.
//
// Containers with separate directories do not exclude each other. Directories on
// network file systems or shared with a virtual machine are rejected, because file
// locks and the clock are not shared there.
//
// A program that also imports github.com/glebarez/sqlite, a driver for GORM, panics with
// "sql: Register called twice for driver sqlite". Use gorm.io/driver/sqlite with the
// driver that this package registers, which needs no cgo either:
//
//	gorm.Open(sqlite.New(sqlite.Config{DriverName: "sqlite", DSN: "app.db"}))
//
// # Rare cases
//
// Run "ls", "show" and "doctor" as the user who owns a private directory. These commands never
// create a store, so running them as root does not lock that user out.
//
// On Linux, a backup that reads a pipe- file as root blocks, and takes a client's notifications.
//
// A detached lock survives a reboot, because the lock may be protecting that very reboot. Its
// handle stays valid. To free such a lock without the handle, use "holdfast unlock --now".
//
// Time in suspend counts toward a period, but not toward a TTL. On FreeBSD it counts toward
// neither, and the same may be true of a virtual machine whose host sleeps.
//
// Each active client needs an inotify instance, of which Linux allows 128 per user by default. A
// client without one notices some changes later.
//
// A container with its own boot ID, as under systemd-nspawn, ignores the AtLeast of other
// containers.
//
// When about a thousand processes start at once, Open and TryLock can fail with [ErrBusy]. The
// command retries by itself, for up to ten minutes with --no-wait.
//
// # Windows
//
// The URL "sqlite:" means %LOCALAPPDATA%\holdfast, whatever HOME and XDG_STATE_HOME say. A path can
// be written as sqlite:C:\My Locks, sqlite:C:/My Locks or sqlite:///C:/My%20Locks. Without a drive
// it is relative, and so invalid.
//
// A new directory is open to its creator, the administrators and the system. If all users can write
// to your directory, add ?system=true. You need that for a FAT drive, and for most folders that you
// create in C:\.
//
// Waiters poll, so a free lock can stay idle for a quarter of a second. Sleep and a shutdown with
// Fast Startup count as suspend, so a detached lock's TTL pauses. A running holder that sleeps past
// its deadline loses its lease. The error for a blocked write does not give the other process's
// pid.
//
// # The default directory
//
// A service that has neither XDG_STATE_HOME nor HOME must give a path, except on Windows.
//
// The directory is $HOME/.local/state/holdfast. A process with XDG_STATE_HOME uses
// $XDG_STATE_HOME/holdfast instead if that has a store, if the home cannot hold one, or in a
// container. It then leaves a link in the former. The two directories share their locks and handles,
// and outside containers their latches and records, but waiters are in no order across them.
package sqlitestore
