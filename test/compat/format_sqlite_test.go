//go:build linux || darwin || freebsd

package compat

import (
	"database/sql"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// sqliteFormat is a state directory. Its fixture is a copy of the files.
type sqliteFormat string

func startSQLite(t *testing.T) store {
	dir := filepath.Join(t.TempDir(), "state")
	return store{
		format: sqliteFormat(dir), url: "sqlite:" + dir, base: tokenBase, dir: dir,
		fence: resource{"sqlite", filepath.Join(dir, "fence.db")},
	}
}

func (s store) execSQL(t *testing.T, query string, args ...any) {
	t.Helper()
	sqliteFormat(s.dir).exec(t, query, args...)
}

func (dir sqliteFormat) exec(t *testing.T, query string, args ...any) {
	t.Helper()
	db, err := sql.Open("sqlite", filepath.Join(string(dir), "locks.db")+"?_pragma=busy_timeout(60000)")
	must(t, err)
	defer db.Close()
	_, err = db.Exec(query, args...)
	must(t, err)
}

func (dir sqliteFormat) raiseFloor(t *testing.T) {
	dir.exec(t, "UPDATE meta SET value = ? WHERE key = 'floor'", tokenBase)
}

// Only v0.1.0 keeps a counter for each name.
func (dir sqliteFormat) raiseCounter(t *testing.T, name string, token int64) {
	dir.exec(t, `UPDATE names SET token = ?1 WHERE name = ?2;
		UPDATE meta SET value = ?1 WHERE key = 'floor' AND NOT EXISTS (SELECT 1 FROM names WHERE name = ?2)`, token, name)
}

func (dir sqliteFormat) dump(t *testing.T, f *fixture) {
	dir.exec(t, "PRAGMA wal_checkpoint(TRUNCATE)")
	must(t, os.Mkdir(f.path, 0o755))
	files, err := os.ReadDir(string(dir))
	must(t, err)
	for _, file := range files {
		if name := file.Name(); file.Type().IsRegular() && name != "locks.db-shm" { // git cannot store pipes
			must(t, os.WriteFile(filepath.Join(f.path, name), []byte(readFile(t, filepath.Join(string(dir), name))), 0o644))
		}
	}
}

// The store looks as after a reboot, so only the times on the wall clock need to move.
func (dir sqliteFormat) restore(t *testing.T, f fixture) {
	must(t, os.Mkdir(string(dir), 0o700))
	must(t, os.CopyFS(string(dir), os.DirFS(f.path)))
	dir.setBoot(t, f, "earlier")
	if !f.version.has(v020) {
		return
	}
	dir.exec(t, "UPDATE name_values SET written = written + ?", int64(f.age()))
	// The ID of a detached hold's client is "detached-", its expiry in 13 digits, and a suffix.
	const shift = "UPDATE TABLE SET ID = 'detached-' || (substr(ID, 10, 13) + ?) || substr(ID, 23) WHERE ID LIKE 'detached-%'"
	ms := f.age().Milliseconds()
	dir.exec(t, strings.NewReplacer("TABLE", "clients", "ID", "id").Replace(shift), ms)
	dir.exec(t, strings.NewReplacer("TABLE", "holds", "ID", "client").Replace(shift), ms)
}

func (dir sqliteFormat) setBoot(t *testing.T, f fixture, boot string) {
	tables := []string{"holds"}
	if f.version.has(v020) {
		tables = append(tables, "shares", "tickets", "name_values")
	}
	for _, table := range tables {
		dir.exec(t, "UPDATE "+table+" SET boot = ?", boot)
	}
}

func (dir sqliteFormat) resume(t *testing.T, f fixture) {
	clients, err := filepath.Glob(filepath.Join(string(dir), "client-*"))
	must(t, err)
	for _, name := range clients {
		file, err := os.Open(name)
		must(t, err)
		t.Cleanup(func() { file.Close() })
		must(t, syscall.Flock(int(file.Fd()), syscall.LOCK_EX))
	}
	if runtime.GOOS != "linux" { // elsewhere the file locks alone keep the clients alive
		return
	}
	dir.setBoot(t, f, strings.TrimSpace(readFile(t, "/proc/sys/kernel/random/boot_id")))
	if f.version.has(v020) {
		var now unix.Timespec
		must(t, unix.ClockGettime(unix.CLOCK_MONOTONIC, &now))
		dir.exec(t, "UPDATE tickets SET since = ?1, expires = ?1 + ?2", now.Nano(), int64(ticketLife))
		uptime, err := strconv.ParseFloat(strings.Fields(readFile(t, "/proc/uptime"))[0], 64)
		must(t, err)
		dir.exec(t, "UPDATE name_values SET uptime = ?", int64(uptime*float64(time.Second)))
		dir.exec(t, "UPDATE name_values SET uptime = uptime + ? WHERE name LIKE ?", int64(ticketLife), waitsPrefix+"%")
	}
}
