//go:build linux || darwin || freebsd

package compat

import (
	"archive/zip"
	"bytes"
	"database/sql"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"

	"github.com/holdfast-go/holdfast"
)

// sqliteFormat is a state directory. Its fixture is a zip file with a copy of the files.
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
	files, err := os.ReadDir(string(dir))
	must(t, err)
	kept := fstest.MapFS{}
	for _, file := range files {
		if name := file.Name(); file.Type().IsRegular() && name != "locks.db-shm" { // A pipe cannot be copied.
			kept[name] = &fstest.MapFile{Data: []byte(readFile(t, filepath.Join(string(dir), name))), Mode: 0o644}
		} else if target, err := os.Readlink(filepath.Join(string(dir), name)); err == nil {
			if f.Links == nil {
				f.Links = map[string]string{}
			}
			f.Links[name] = target
		}
	}
	var packed bytes.Buffer
	archive := zip.NewWriter(&packed)
	must(t, archive.AddFS(kept))
	must(t, archive.Close())
	must(t, os.WriteFile(f.path+".zip", packed.Bytes(), 0o644))
}

// The store looks as after a reboot, so only the times on the wall clock need to move.
func (dir sqliteFormat) restore(t *testing.T, f fixture) {
	must(t, os.Mkdir(string(dir), 0o700))
	archive, err := zip.OpenReader(f.path + ".zip")
	must(t, err)
	defer archive.Close()
	must(t, os.CopyFS(string(dir), archive))
	for name, target := range f.Links {
		must(t, os.Symlink(target, filepath.Join(string(dir), name)))
	}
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
		if _, marker := f.Links[filepath.Base(name)]; marker {
			continue // The private agent stays dead, and its lock must last all the same.
		}
		file, err := os.Open(name)
		must(t, err)
		t.Cleanup(func() { file.Close() })
		must(t, syscall.Flock(int(file.Fd()), syscall.LOCK_EX))
	}
	boot, now, uptime := readSQLiteClocks(t)
	if id, err := os.ReadFile("/proc/sys/kernel/random/boot_id"); err == nil {
		boot = strings.TrimSpace(string(id)) // The releases use this ID on Linux, so it must not change.
	}
	dir.setBoot(t, f, boot)
	if f.version.has(v020) {
		dir.exec(t, "UPDATE tickets SET since = ?1, expires = ?1 + ?2", now, int64(ticketLife))
		dir.exec(t, "UPDATE name_values SET uptime = ?", uptime)
		dir.exec(t, "UPDATE name_values SET uptime = uptime + ? WHERE name LIKE ?", int64(ticketLife), waitsPrefix+"%")
	}
}

// readSQLiteClocks returns the boot ID and the times that a store records now. Each system has
// other clocks, so it reads them from a new store.
func readSQLiteClocks(t *testing.T) (boot string, now, uptime int64) {
	dir := filepath.Join(t.TempDir(), "state")
	c, err := holdfast.Open(t.Context(), "sqlite:"+dir, nil)
	must(t, err)
	defer c.Close(t.Context())
	lease, err := c.Election("clocks", nil).Campaign(t.Context(), "here")
	must(t, err)
	defer lease.Unlock()

	db, err := sql.Open("sqlite", filepath.Join(dir, "locks.db")+"?_pragma=busy_timeout(60000)")
	must(t, err)
	defer db.Close()
	must(t, db.QueryRow("SELECT holds.boot, since, uptime FROM holds, name_values").Scan(&boot, &now, &uptime))
	return boot, now, uptime
}
