// Package table defines the SQL table in which guards keep tokens.
//
// The table is a stored format. It has a row for each lock name, in which token is the
// greatest token of a writer and read_token that of a reader. Either is 0 if there was none.
package table

import (
	"cmp"
	"context"
	"embed"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"

	"github.com/holdfast-go/holdfast/internal/lockerr"
)

//go:embed sql
var files embed.FS

var validName = regexp.MustCompile(`^([a-z_][a-z0-9_]{0,62}\.)?[a-z_][a-z0-9_]{0,62}$`)

// A Form holds the statements that record the token of a writer or of a reader.
type Form struct {
	// Record locks the row and raises its token. It returns the greatest token that the
	// caller's must not be below, unless the dialect needs Newest for that.
	Record Statement
	// Newest returns that token, a space, and the result of Origin. It is empty in dialects that
	// have RETURNING.
	Newest Statement
}

// A Table holds the statements for one table in one dialect.
type Table struct {
	Create         string
	Writer, Reader Form
	// Seen returns token and read_token without locking the row.
	Seen Statement
	// Lock and Origin reveal an old snapshot. They are empty where the server refuses one itself.
	Lock, Origin Statement
	// Session, Counters, Enlist and Isolation tell whether there may be a snapshot. They are empty
	// if Origin is.
	Session, Counters, Enlist, Isolation Statement

	name, probe string
	// first is a guard's first statement on the table, and succeeds only if probe would.
	first string
	// These queries return the text of a problem. They are empty where they do not apply.
	namesake, defect string
}

// New returns the statements for the named table, or for the default one.
func New(dialect, name string) (*Table, error) {
	quote, ok := map[string]string{"postgres": `"`, "sqlite": `"`, "mysql": "`"}[dialect]
	if !ok {
		return nil, lockerr.Invalid("unknown SQL dialect %.20q; use fence.Postgres, fence.MySQL or fence.SQLite", dialect)
	}
	name = cmp.Or(name, "holdfast_fence")
	if !validName.MatchString(name) {
		return nil, lockerr.Invalid("%q is not a table name; use TABLE or SCHEMA.TABLE, each of up to 63 lower-case letters, digits and underscores", name)
	}
	quoted := quote + strings.ReplaceAll(name, ".", quote+"."+quote) + quote
	schema, bare, qualified := strings.Cut(name, ".")
	if !qualified {
		schema, bare = "", name
	}
	placeholders := strings.NewReplacer("{table}", quoted, "{schema}", schema, "{name}", bare)
	load := func(file string) string {
		text, _ := files.ReadFile("sql/" + file) // a dialect omits what it does not need
		return placeholders.Replace(string(text))
	}
	statement := func(name string) Statement { return newStatement(dialect, load(dialect+"/"+name+".sql")) }
	t := &Table{
		Create:    load(dialect + "/create.sql"),
		Writer:    Form{statement("record"), statement("newest")},
		Reader:    Form{statement("record_read"), statement("newest_write")},
		Seen:      statement("seen"),
		Lock:      statement("lock"),
		Origin:    statement("origin"),
		Session:   statement("session"),
		Counters:  statement("counters"),
		Enlist:    statement("enlist"),
		Isolation: statement("isolation"),
		name:      name,
		probe:     load("probe.sql"),
		defect:    load(dialect + "/defect.sql"),
	}
	t.first = t.probe
	if dialect == "postgres" {
		// Create also closes an existing table to anonymous roles. With the probe inside, that costs no round trip.
		t.first = strings.Replace(t.Create, "END';", "PERFORM"+strings.TrimPrefix(t.probe, "SELECT")+";END';", 1)
	}
	if !qualified {
		t.namesake = load(dialect + "/namesake.sql")
	}
	return t, nil
}

// Name returns the table's name.
func (t *Table) Name() string { return t.name }

// Form returns the statements of a writer or of a reader.
func (t *Table) Form(writer bool) Form {
	if writer {
		return t.Writer
	}
	return t.Reader
}

// Ensure creates the table unless it exists, in which case it needs no DDL rights. It refuses
// a table that would let stale tokens pass. The function query scans a single value.
func (t *Table) Ensure(exec func(statement string) error, query func(statement string, result *string) error) error {
	check := func(statement, format string) error {
		if statement == "" {
			return nil
		}
		var problem string
		if err := query(statement, &problem); err != nil {
			return fmt.Errorf("fence: examine table %s: %w", t.name, err)
		}
		if problem != "" {
			return fmt.Errorf(format, t.name, problem)
		}
		return nil
	}
	const (
		namesake = "fence: a table %s is in another schema, %q, so guards might not see each other's tokens; set the option Table to SCHEMA.%[1]s"
		defect   = "fence: table %s lacks %s; alter it to match fence.Schema"
	)
	if err := check(t.namesake, namesake); err != nil {
		return err
	}
	if err := t.create(exec); err != nil {
		return err
	}
	// Another role may have created its own table at the same time.
	return cmp.Or(check(t.namesake, namesake), check(t.defect, defect))
}

func (t *Table) create(exec func(statement string) error) error {
	if exec(t.first) == nil {
		return nil
	}
	// In PostgreSQL all but one of several concurrent creations fail, so the probe decides.
	createErr := exec(t.Create)
	switch err := exec(t.probe); {
	case err == nil:
		return nil
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, os.ErrDeadlineExceeded), errors.Is(err, context.Canceled):
		return fmt.Errorf("fence: examine table %s: %w", t.name, err)
	case createErr != nil:
		return fmt.Errorf("fence: cannot read table %s (%w) or create it (%w); create it from fence.Schema and grant SELECT, INSERT and UPDATE", t.name, err, createErr)
	default:
		return fmt.Errorf("fence: cannot read table %s: %w; it needs the columns in fence.Schema and the rights SELECT, INSERT and UPDATE", t.name, err)
	}
}
