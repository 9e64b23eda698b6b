package mysqlstore

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// maxJoined is the number of holds in one statement. Together with their covers, they must
// not exceed the limit of 61 tables in a join.
const maxJoined = 30

// A countUpdate adds holds to the counts of their covers, or subtracts them. An UPDATE of
// several tables is the only way to do that atomically without an open transaction.
type countUpdate struct {
	file        string // with the suffixes _cover and _hold, the parts of permit_update.sql
	request     int64
	onlyExpired bool
}

// updateCounts applies u to a sorted batch, and sets Op.Applied, even if it fails later.
func (b *backend) updateCounts(ctx context.Context, u countUpdate, ops []*sqlstore.Op) error {
	for parts := slices.Collect(slices.Chunk(ops, maxJoined)); len(parts) > 0; parts = parts[1:] {
		part := parts[0]
		affected, err := b.write(ctx, plain("permit_update", b.joinMacros(u, part)))
		if err != nil {
			return err
		}
		for _, op := range part {
			op.Applied = affected > 0
		}
		if affected == 0 && part[0].Name != part[len(part)-1].Name { // One name must not hold back the others.
			parts = slices.AppendSeq(parts, sqlstore.ByName(part))
		}
	}
	return nil
}

// joinMacros returns the macros of permit_update.sql.
func (b *backend) joinMacros(u countUpdate, ops []*sqlstore.Op) macros {
	var rows, assignments, conditions []string
	add := func(suffix, part, parent string, op *sqlstore.Op) (alias string) {
		alias = "r" + strconv.Itoa(len(rows))
		set, where, _ := strings.Cut(macros{
			"row": alias, "parent": parent, "request": strconv.FormatInt(u.request, 10), "only_expired": strconv.FormatBool(u.onlyExpired),
			"name": string(appendLiteral(nil, op.Name)), "owner": string(appendLiteral(nil, op.Owner)),
			"id": strconv.FormatInt(op.ID, 10), "token": strconv.FormatInt(op.Token, 10), "ttl": strconv.FormatInt(op.TTL.Microseconds(), 10),
			"permits": strconv.Itoa(op.Permits), "room": strconv.Itoa(op.Room),
		}.expand(b.statements[u.file+part]), "\nWHERE ")
		rows, assignments, conditions = append(rows, b.table.quoted(suffix)+" "+alias), append(assignments, set), append(conditions, where)
		return alias
	}
	for holds := range sqlstore.ByName(ops) {
		parent := add("", "_cover", "", coverOps(holds)[0])
		for _, op := range holds {
			add(sqlstore.SharedSuffix, "_hold", parent, op)
		}
	}
	return macros{"rows": strings.Join(rows, ", "), "assignments": strings.Join(assignments, ", "), "conditions": strings.Join(conditions, " AND ")}
}
