package output

import (
	"cmp"
	"fmt"
	"strconv"

	"github.com/holdfast-go/holdfast/internal/output/shardgroup"
)

// GroupDetails formats a group of shards for "holdfast show".
func GroupDetails(g *shardgroup.Group, sanitize func(string) string) string {
	rows := [][]string{{"CLIENT", "HOST", "PID", "WHAT", "SHARE", "SHARDS"}}
	for _, w := range g.Workers {
		shards := cmp.Or(shardgroup.Ranges(w.Shards), "-")
		rows = append(rows, []string{
			quoteField(w.Owner), quoteField(w.Permit.Host), formatInt(w.Permit.PID), NewHolder(w.Permit).what(), strconv.Itoa(len(w.Shards)), shards,
		})
	}
	return formatFields(sanitize, [][2]string{
		{"shards", fmt.Sprintf("%d of %d served", g.Served, g.Shards)},
		{"unserved", shardgroup.Ranges(g.Unserved)},
	}) + "\n" + table(rows, 0)
}
