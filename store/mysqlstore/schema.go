package mysqlstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// Schema returns the SQL that creates the tables for a URL and lets its user lock in
// them. It does not connect. The grants are for the account USER@'%'.
func Schema(url string) (string, error) {
	c, err := parseURL(url)
	if err != nil {
		return "", err
	}
	s := loadStatements(c.table)
	account := macros{"account": quoteName(cmp.Or(c.driver.User, "holdfast")) + "@'%'"}
	first := "USE " + quoteName(c.driver.DBName)
	if c.table.database != "" {
		first = c.table.createDatabase()
	}
	return fmt.Sprintf("%s;\n\n%s\n\n%s\n\n-- Replace %% if the account has another host. SELECT CURRENT_USER() shows it to the user.\n%s\n",
		first, s["schema"], optionalSchema(s), account.expand(s["grants"])), nil
}

// optionalSchema creates the tables that an ordinary mutex does not need.
func optionalSchema(statements map[string]string) string {
	return statements["queue_schema"] + "\n\n" + statements["shared_schema"] + "\n\n" + statements["values_schema"]
}

// requiredShape is what shape.sql must return. The statements would run on many other
// tables too, but confuse names, truncate tokens or forget grants.
var requiredShape = []string{
	"name varbinary(1024) primary key", "state varbinary(16)", "owner varbinary(255)", "token bigint", "granted_at bigint",
	"expires_at bigint", "wanted_at bigint", "request bigint", "client mediumblob", "shared_from bigint", "permits int",
	"engine innodb",
}

func (b *backend) Table() string { return b.table.name }

func (b *backend) Check(ctx context.Context) (version int, err error) {
	if _, err := b.status(ctx); err != nil {
		return 0, err
	}
	if err := b.checkLag(ctx); err != nil {
		return 0, err
	}
	version, err = b.version(ctx)
	if version != sqlstore.Version && !errors.Is(err, sqlstore.ErrNoTable) {
		return version, err
	}
	return version, cmp.Or(b.checkShape(ctx), err)
}

func (b *backend) version(ctx context.Context) (version int, err error) {
	missing := sqlstore.ErrNoTable
	err = b.query(ctx, plain("version", nil), func() { missing = nil }, &version)
	return version, cmp.Or(err, missing)
}

func (b *backend) checkVersionUnchanged(ctx context.Context) error {
	version, err := b.version(ctx)
	if err == nil && version != sqlstore.Version {
		return fmt.Errorf("%w: the schema has changed to version %d; upgrade Holdfast", driver.ErrRefused, version)
	}
	return err
}

func (b *backend) checkShape(ctx context.Context) error {
	var shape []string
	var part string
	if err := b.query(ctx, plain("shape", nil), func() { shape = append(shape, strings.ToLower(part)) }, &part); err != nil {
		return err
	}
	if len(shape) < 2 { // The table may appear between the reads of its columns and its engine.
		return sqlstore.ErrNoTable
	}
	for _, want := range requiredShape {
		if !slices.Contains(shape, want) {
			return fmt.Errorf("%w: table %s has another shape: it lacks %q; %s", driver.ErrRefused, b.table.name, want, otherTable)
		}
	}
	if strings.Count(strings.Join(shape, ","), " primary key") > 1 {
		return fmt.Errorf("%w: table %s has another shape: its primary key is not the name alone; %s", driver.ErrRefused, b.table.name, otherTable)
	}
	return nil
}

func (b *backend) Create(ctx context.Context, explicit bool) error {
	first, err := b.databaseScript(ctx, explicit)
	if err != nil {
		return err
	}
	return b.create(ctx, first+b.statements["schema"]+optionalSchema(b.statements))
}

// databaseScript returns the statement that creates the table's database, if that is missing.
func (b *backend) databaseScript(ctx context.Context, explicit bool) (string, error) {
	if b.table.database == "" {
		return "", nil
	}
	var exists bool
	var other string
	if err := b.query(ctx, plain("databases", nil), nil, &exists, &other); err != nil || exists {
		return "", err
	}
	if other != "" && !explicit {
		return "", sqlstore.NewSchemaError("database", b.table.database, other)
	}
	return b.table.createDatabase() + ";", nil
}

// Restrict does nothing. The doctor warns of the accounts that anybody can use.
func (*backend) Restrict(context.Context) error { return nil }

func (b *backend) CheckCreate(ctx context.Context) error {
	if _, err := b.databaseScript(ctx, false); err != nil {
		return err
	}
	err := b.create(ctx, b.statements["may_create"])
	if n := errorNumber(err); n == erDuplicateColumn || n == erNoDatabase && b.table.database != "" {
		return nil
	}
	return err
}

func (b *backend) create(ctx context.Context, script string) error {
	if err := b.Ping(ctx); err != nil { // A privileged user could create tables on a replica.
		return err
	}
	for text := range strings.SplitSeq(strings.TrimSuffix(script, ";"), ";") {
		err := b.runText(ctx, text, func(r textRunner) error {
			_, err := r.ExecContext(ctx)
			return err
		})
		if err != nil {
			return b.classify(err)
		}
	}
	return nil
}
