package mysqlstore

import (
	"cmp"
	"strings"
	"unicode"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// A table names the lock table.
type table struct {
	name     string
	database string // "" for that of the connection
}

// parseTable parses NAME or DATABASE.NAME.
func parseTable(s string) (table, error) {
	database, name, ok := strings.Cut(s, ".")
	if !ok {
		database, name = "", cmp.Or(s, sqlstore.DefaultTable)
	}
	// Statements are split at semicolons, and have placeholders with $ and ?.
	invalid := func(r rune) bool {
		return r > unicode.MaxASCII || !unicode.IsLetter(r) && !unicode.IsDigit(r) && r != '_' && r != '-'
	}
	if ok && (database == "" || len(database) > 64 || strings.ContainsFunc(database, invalid)) {
		return table{}, lockerr.Invalid("the database in the table's name is not valid; use 1 to 64 ASCII letters, digits, underscores and hyphens")
	}
	return table{name, database}, sqlstore.CheckTable(name)
}

// quoted returns the name of the table that has a suffix, for use in a statement.
func (t table) quoted(suffix string) string {
	if t.database == "" {
		return quoteName(t.name + suffix)
	}
	return quoteName(t.database) + "." + quoteName(t.name+suffix)
}

// schema returns an expression for the name of the table's database.
func (t table) schema() string {
	if t.database == "" {
		return "DATABASE()"
	}
	return "'" + t.database + "'"
}

func (t table) createDatabase() string {
	return "CREATE DATABASE IF NOT EXISTS " + quoteName(t.database)
}
