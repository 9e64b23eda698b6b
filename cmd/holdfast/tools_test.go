//go:build unix

package main

import (
	"bytes"
	"crypto/rand"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	_ "modernc.org/sqlite" // for lockdb
)

// This file has the helper commands that tests run under the lock. They record the
// system-wide monotonic clock, so that tests can order events across processes.

// tool converts f into a main function that exits with code 1 on error.
func tool(f func(args []string) error) func() {
	return func() {
		if err := f(os.Args[1:]); err != nil {
			fmt.Fprintf(os.Stderr, "%s: %v\n", filepath.Base(os.Args[0]), err)
			os.Exit(1)
		}
	}
}

// hold implements "hold UP STOP". It writes its pid to the file UP and exits when
// the file STOP exists or UP is deleted.
func hold(args []string) error {
	if err := writeAtomic(args[0], fmt.Appendln(nil, os.Getpid())); err != nil {
		return err
	}
	awaitStop(args[0], args[1])
	return nil
}

func awaitStop(up, stop string) {
	for range tick(10 * time.Millisecond) {
		if exists(stop) || !exists(up) {
			return
		}
	}
}

// lockdb implements "lockdb DATABASE UP STOP". It takes the write lock of a SQLite
// database, creates UP, and releases the lock when STOP exists.
func lockdb(args []string) error {
	db, err := sql.Open("sqlite", "file:"+args[0]+"?_txlock=immediate&_pragma=busy_timeout(10000)")
	if err != nil {
		return err
	}
	defer db.Close()
	tx, err := db.Begin()
	if err != nil {
		return err
	}
	if err := writeAtomic(args[1], []byte("dblocked\n")); err != nil {
		return err
	}
	awaitStop(args[1], args[2])
	return tx.Rollback()
}

// beat implements "beat FILE". It appends a timestamp to FILE every millisecond
// until FILE is deleted. On SIGTERM, SIGINT or SIGHUP it appends "term" and
// continues.
func beat(args []string) error {
	f, err := os.OpenFile(args[0], os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	terms := make(chan os.Signal, 8)
	signal.Notify(terms, syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP)
	ticks := tick(time.Millisecond)
	for {
		select {
		case <-terms:
			_, err = fmt.Fprintln(f, "term")
		case <-ticks:
			_, err = fmt.Fprintln(f, now())
		}
		if err != nil || !exists(args[0]) {
			return err
		}
	}
}

// stamp implements "stamp FILE". It writes a timestamp to FILE.
func stamp(args []string) error {
	return writeAtomic(args[0], fmt.Appendln(nil, now()))
}

// catch implements "catch UP LOG". It writes its pid to UP, appends the name of each
// signal to LOG, and exits after SIGHUP.
func catch(args []string) error {
	sigs := make(chan os.Signal, 64)
	signal.Notify(sigs, syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGUSR1, syscall.SIGUSR2,
		syscall.SIGTTIN, syscall.SIGTTOU)
	f, err := os.OpenFile(args[1], os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	if err := writeAtomic(args[0], fmt.Appendln(nil, os.Getpid())); err != nil {
		return err
	}
	for s := range sigs {
		if _, err := fmt.Fprintln(f, s); err != nil {
			return err
		}
		if s == syscall.SIGHUP {
			return nil
		}
	}
	return errors.New("no more signals")
}

// take implements "take NAME". It acquires a lock for an hour from the agent, and does not release it.
func take(args []string) error {
	batch := batchOf(os.Getpid(), rand.Text(), args[0])
	for {
		request, _ := http.NewRequest(http.MethodPost, os.Getenv("HOLDFAST_AGENT")+"/v1/batch", strings.NewReader(batch))
		request.Header.Set("Authorization", "Bearer "+os.Getenv("HOLDFAST_AGENT_TOKEN"))
		reply, err := http.DefaultClient.Do(request)
		if err != nil {
			return err
		}
		body, _ := io.ReadAll(reply.Body)
		switch reply.Body.Close(); {
		case bytes.Contains(body, []byte(`"status":200`)):
			return nil
		case !bytes.Contains(body, []byte(`"status":202`)):
			return fmt.Errorf("%s: %s", reply.Status, body)
		}
	}
}

// batchOf returns a request for a lock of an hour, from a caller that claims to have the given pid.
func batchOf(pid int, id, name string) string {
	const format = `{"caller": %[2]q, "pid": %[1]d, "linger": true, "requests": [{"op": "acquire", "id": %[2]q, "body": {"ttl": 3600, "name": %[3]q}}]}`
	return fmt.Sprintf(format, pid, id, name)
}

// notify implements "notify TEXT STOP". It sends TEXT with its standard input to NOTIFY_SOCKET, and
// then acts as "hold notified STOP".
func notify(args []string) error {
	conn, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Net: "unixgram"})
	if err != nil {
		return err
	}
	if _, _, err := conn.WriteMsgUnix([]byte(args[0]), syscall.UnixRights(0), &net.UnixAddr{Net: "unixgram", Name: os.Getenv("NOTIFY_SOCKET")}); err != nil {
		return err
	}
	return hold([]string{"notified", args[1]})
}

// now returns the system-wide monotonic clock in nanoseconds.
func now() int64 {
	var ts unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_MONOTONIC, &ts); err != nil {
		panic(err)
	}
	return ts.Nano()
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func writeAtomic(path string, data []byte) error {
	if err := os.WriteFile(path+".tmp", data, 0o644); err != nil {
		return err
	}
	return os.Rename(path+".tmp", path)
}

// tick returns a channel that delivers every d, for as long as the process runs.
func tick(d time.Duration) <-chan time.Time { return time.NewTicker(d).C }
