package mysqlstore

import (
	"embed"
	"encoding/hex"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

//go:embed sql/*.sql
var sqlFiles embed.FS

// macros maps the $names in a SQL file to their text.
type macros map[string]string

// read_only is a number in MySQL and a word since MariaDB 12. Aurora marks a reader with
// innodb_read_only alone.
const isPrimary = "(CONCAT(@@global.read_only) IN ('0', 'OFF') AND NOT @@global.innodb_read_only)"

// unlimited overrides the session's sql_select_limit.
const unlimited = "LIMIT 9223372036854775807"

// isCover matches the row of a cover, even after it was freed.
const isCover = "(owner = '" + sqlstore.Readers + "' OR owner LIKE '" + sqlstore.LimitPrefix + "%')"

// startTime is the start of the statement, in Unix microseconds.
const startTime = "TIMESTAMPDIFF(MICROSECOND, TIMESTAMP'1970-01-01 00:00:00', UTC_TIMESTAMP(6))"

var commonMacros = macros{
	"now": startTime,
	// The present time. Only SYSDATE advances while a statement waits for a lock. It is in the
	// session's time zone, so MOD removes a change to or from daylight saving time during the wait.
	"clock":   startTime + " + MOD(TIMESTAMPDIFF(MICROSECOND, NOW(6), SYSDATE(6)) + 7260000000, 1800000000) - 60000000",
	"primary": isPrimary,
	// A replica lets privileged users write, and without autocommit a grant could be rolled back.
	"writable": "@@autocommit AND " + isPrimary,
	// The row sqlstore.LifeName is current, and its pause is over.
	"open": "EXISTS (SELECT 1 FROM $locks life WHERE life.name = X'03' AND life.request = @@server_id AND life.granted_at - " +
		startTime + " NOT BETWEEN 0 AND " + strconv.FormatInt(sqlstore.MaxPauseLeft.Microseconds(), 10) + ")",
	"least": startTime, // of a shared hold's token
	"free":  "(state = 'free' OR expires_at <= VALUES(granted_at))",
	"ours":  "(state = 'held' AND owner = VALUES(owner))",
	"joins": "(state = 'shared' AND owner = VALUES(owner))",
	// The condition of a Put holds.
	"replaceable": "(version <= $at_most OR expires_at <= " + startTime + ")",
	// Somebody was refused during this hold, or in the second before it.
	"contended": "wanted_at > granted_at - 1000000",
	"write":     "client LIKE '" + sqlstore.WritePrefix + "%'",
	"cover":     isCover,
	// The shared hold s is not void.
	"covered":      "s.token >= (SELECT l.shared_from FROM $locks l WHERE l.name = s.name AND " + isCover + ")",
	"limit_prefix": sqlstore.LimitPrefix,
	"unlimited":    unlimited,
	// The ticket q of the lock l waits; see sqlstore.Queue.
	"waits": "q.expires_at > " + startTime + " AND NOT (q.owner <=> l.owner) AND (q.kind NOT IN ('read', 'permit')" +
		" OR (SELECT s.token > 0 AND s.expires_at > " + startTime + " FROM $shared s WHERE s.id = q.id) IS NOT TRUE)",
}

// singleMacros turn a statement for a batch into one with parameters for a single lock.
var singleMacros = macros{
	"name": "UNHEX(?)", "names": "UNHEX(?)", "owner": "UNHEX(?)", "ttl": "?", "token": "?", "batch": "",
	"holds": "name = UNHEX(?) AND owner = UNHEX(?)",
}

// expand replaces the macros that m defines and keeps the others.
func (m macros) expand(text string) string {
	return os.Expand(text, func(name string) string {
		if s, ok := m[name]; ok {
			return s
		}
		return "$" + name
	})
}

// loadStatements returns the SQL files for a table by their base names, without comments.
func loadStatements(t table) map[string]string {
	tables := macros{
		"table": t.name, "database": t.schema(), "locks": t.quoted(""),
		"meta": t.quoted(sqlstore.MetaSuffix), "queue": t.quoted(sqlstore.QueueSuffix),
		"shared": t.quoted(sqlstore.SharedSuffix), "values": t.quoted(sqlstore.ValuesSuffix),
	}
	statements := make(map[string]string)
	files, _ := sqlFiles.ReadDir("sql") // Embedded files are always readable.
	for _, f := range files {
		data, _ := sqlFiles.ReadFile("sql/" + f.Name())
		lines := slices.DeleteFunc(strings.Split(string(data), "\n"), func(line string) bool {
			return strings.HasPrefix(strings.TrimSpace(line), "--")
		})
		text := strings.TrimSpace(strings.Join(lines, "\n"))
		name := strings.TrimSuffix(f.Name(), ".sql")
		statements[name] = tables.expand(commonMacros.expand(text))
		for suffix, m := range grantVariants {
			if strings.Contains(text, "$open") {
				statements[name+suffix] = tables.expand(commonMacros.expand(m.expand(text)))
			}
		}
	}
	return statements
}

func quoteName(name string) string { return "`" + strings.ReplaceAll(name, "`", "``") + "`" }

// hexText is an argument for UNHEX(?). All text is sent in hexadecimal, which no
// character set or sql_mode can reinterpret.
type hexText string

func toHex(s string) hexText { return hexText(hex.EncodeToString([]byte(s))) }

// interpolate replaces each ? by its argument, which is a hexText, a bool or an int64.
func interpolate(text string, args []any) string {
	var b strings.Builder
	b.Grow(len(text) + 20*len(args))
	for _, arg := range args {
		var before string
		before, text, _ = strings.Cut(text, "?")
		b.WriteString(before)
		switch arg := arg.(type) {
		case hexText:
			b.WriteString("'" + string(arg) + "'")
		case bool:
			b.WriteString(strconv.FormatBool(arg))
		default:
			b.WriteString(strconv.FormatInt(arg.(int64), 10))
		}
	}
	b.WriteString(text)
	return b.String()
}

func appendLiteral(b []byte, s string) []byte {
	return append(hex.AppendEncode(append(b, "X'"...), []byte(s)), '\'')
}

// literals returns a comma-separated list of the text of each element.
func literals[T any](elems []T, text func(T) string) string {
	var b []byte
	for _, e := range elems {
		b = appendLiteral(append(b, ','), text(e))
	}
	return string(b[1:])
}

func nameList(names []string) macros {
	return macros{"names": literals(names, func(s string) string { return s })}
}

// acquireMacros returns the macros of acquire.sql for a batch.
func acquireMacros(ops []*sqlstore.Op) macros {
	b := []byte(", (")
	for i, op := range ops {
		if i > 0 {
			b = append(b, " UNION ALL "...)
		}
		b = appendLiteral(append(b, "SELECT "...), op.Name)
		b = appendLiteral(append(b, " n,"...), op.Owner)
		b = strconv.AppendInt(append(b, " o,"...), op.TTL.Microseconds(), 10)
		b = append(b, " t"...)
	}
	return macros{"name": "n", "owner": "o", "ttl": "t", "batch": string(append(b, ") batch"...))}
}

// caseOf returns an expression for a number that depends on a column. The function returns
// the column's value and the number for an element.
func caseOf[T, K any](column string, appendKey func([]byte, K) []byte, elems []T, f func(T) (K, int64)) string {
	var cases []byte
	_, first := f(elems[0])
	for _, e := range elems {
		if key, n := f(e); n != first {
			cases = appendKey(append(cases, " WHEN "...), key)
			cases = appendInt(append(cases, " THEN "...), n)
		}
	}
	if cases == nil {
		return strconv.FormatInt(first, 10)
	}
	return "CASE " + column + string(cases) + " ELSE " + strconv.FormatInt(first, 10) + " END"
}

func byName[T any](elems []T, f func(T) (string, int64)) string {
	return caseOf("name", appendLiteral, elems, f)
}

func appendInt(b []byte, n int64) []byte { return strconv.AppendInt(b, n, 10) }

// updateMacros returns the macros of renew.sql and release.sql for a batch.
func updateMacros(ops []*sqlstore.Op) macros {
	ttl := byName(ops, func(op *sqlstore.Op) (string, int64) { return op.Name, op.TTL.Microseconds() })
	names := literals(ops, func(op *sqlstore.Op) string { return op.Name })
	pairs := literals(ops, func(op *sqlstore.Op) string { return op.Name + "\x00" + op.Owner })
	return macros{"ttl": ttl, "holds": "name IN (" + names + ") AND CONCAT(name, X'00', owner) IN (" + pairs + ")"}
}
