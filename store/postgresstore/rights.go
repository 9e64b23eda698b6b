package postgresstore

import (
	"context"
	"strings"
)

// anybody has the roles that Supabase and PostgREST give to anybody. They may get all rights on
// each new table by default.
var anybody = []string{"PUBLIC", "anon", "authenticated"}

// restrictAll closes the tables to anybody.
func (t table) restrictAll() string { return t.restrict("") }

// restrictNew closes only the tables that the transaction has created. The others may have
// grants that a running program needs.
func (t table) restrictNew() string { return t.restrict(" AND age(c.xmin) = 0") }

func (t table) restrict(filter string) string {
	return load("restrict", "{tables}", literals(t.all()), "{anybody}", literals(anybody), "{filter}", filter).text
}

func (b *backend) Restrict(ctx context.Context) error {
	t := b.statements.Load().table
	t.qualified = true
	_, err := b.query(ctx, statement{text: t.beforeCreate() + t.restrictAll()}) // Concurrent REVOKEs would fail.
	return err
}

// revoke runs the statements from revocations.sql, if there are any. The client must go on locking while a
// migration is changing the same rights, so a failure leaves them to the next client that starts.
func (b *backend) revoke(ctx context.Context, t table) {
	rows, err := b.query(ctx, load("revocations"), t.meta(), array(t.all(), appendText))
	if t.qualified = true; err == nil && rows[0][0] != "" {
		_, _ = b.query(ctx, statement{text: "SET LOCAL lock_timeout = '200ms';" + t.beforeCreate() + rows[0][0]})
	}
}

// escaper also hides dollar signs, which could end the body of a DO statement.
var escaper = strings.NewReplacer(`\`, `\\`, `'`, `''`, `$`, `\x24`)

// literals returns a list of string constants.
func literals(texts []string) string {
	list := make([]string, len(texts))
	for i, text := range texts {
		escaped := escaper.Replace(text)
		list[i] = "'" + escaped + "'"
		if escaped != text {
			list[i] = "E" + list[i]
		}
	}
	return strings.Join(list, ", ")
}
