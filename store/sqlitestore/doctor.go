package sqlitestore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/database"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/filewatch"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/statedir"
)

// Diagnose implements driver.Store. It checks the directory's location, free disk
// space, database integrity and waiter notifications.
// It does not create a missing store, but tests a temporary one in the same place.
func (s *Store) Diagnose(ctx context.Context) (found []driver.Finding, err error) {
	var damage []string
	err = s.view(ctx, func(q *database.Queries) (err error) {
		damage, err = q.Strings("quick_check")
		return err
	})
	// Another user's directory may work for that user. One that belongs to root was more
	// likely created by mistake, so it remains an error.
	if e, ok := errors.AsType[*statedir.OwnerError](err); ok && !e.IsRoot {
		return []driver.Finding{{Check: driver.ProbeCheck, Severity: driver.Unchecked, Found: err.Error()}}, nil
	}
	switch {
	case err == nil:
		found = []driver.Finding{s.dir.DiagnoseLocation(), s.dir.DiagnoseDisk(), diagnoseDatabase(damage), filewatch.Diagnose(s.dir)}
	case errors.Is(err, errNoStore):
		found, err = diagnoseMissing(ctx, s.dir)
	}
	if err != nil {
		return nil, err
	}
	if others := s.dir.OtherDefaults(); len(others) > 0 && s.dir.InContainer {
		found = append(found, driver.Finding{
			Check: "default-folder", Severity: driver.Warning,
			Found:    fmt.Sprintf("this user has a second default store in %q", others[0].Path),
			Risk:     "Processes with a different XDG_STATE_HOME, such as cron jobs, have their own latches and records of jobs and leaders.",
			Remedy:   "Give all of them the same directory:",
			Settings: []driver.Setting{{Where: "--store", Line: dirURL(s.dir.Path)}},
		})
	}
	return found, nil
}

// diagnoseMissing runs all checks, including the client's probe, on a temporary store in
// the nearest directory that exists.
func diagnoseMissing(ctx context.Context, d statedir.Dir) ([]driver.Finding, error) {
	path, err := d.MkdirTemp()
	if err != nil {
		return nil, statedir.WrapError(err)
	}
	defer os.RemoveAll(path)
	c, err := New(&Options{Dir: path})
	if err != nil {
		return nil, err
	}
	defer c.Close(ctx)
	if err := (statedir.Dir{Path: path}).CreateDatabase(); err != nil {
		return nil, statedir.WrapError(err)
	}
	found, err := c.Diagnose(ctx)
	for i, f := range found {
		switch {
		case f.Check == "folder":
			found[i] = d.DiagnoseLocation()
		case f.Check == "disk": // its remedy must name a path that remains
			found[i] = statedir.Dir{Path: filepath.Dir(path)}.DiagnoseDisk()
		case f.Check == "database" && f.Severity == driver.Fine:
			found[i].Found = "not created yet; a temporary one was tested"
		}
	}
	return found, cmp.Or(errors.Unwrap(err), err) // the caller names the operation again
}

// diagnoseDatabase converts the result of SQLite's quick_check to a finding.
func diagnoseDatabase(damage []string) driver.Finding {
	if len(damage) == 1 && damage[0] == "ok" {
		return driver.Finding{Check: "database", Severity: driver.Fine, Found: "integrity check passed"}
	}
	return driver.Finding{
		Check: "database", Severity: driver.Critical, Found: "damaged: " + strings.Join(damage, "; "),
		Risk:   "Any lock may be refused or wrongly appear free.",
		Remedy: "Stop all clients, then move the state directory away. This discards all its locks.",
	}
}
