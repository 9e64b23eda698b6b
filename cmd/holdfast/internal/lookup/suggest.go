package lookup

import (
	"context"
	"strconv"
	"strings"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/admin"
)

const maxSuggestions = 3

// SuggestJob returns the end of an error about an unknown job if a group has a job of that name,
// and otherwise "".
func (in *Command) SuggestJob(ctx context.Context, name string) string {
	records, _ := admin.Of(in.Store.Client).Records(ctx) // The error is complete without a suggestion.
	var names []string
	for _, r := range records {
		if r.Kind == output.KindOnce && strings.HasSuffix(r.Name, "/"+name) && len(names) < maxSuggestions {
			names = append(names, strconv.Quote(r.Name))
		}
	}
	if len(names) == 0 {
		return ""
	}
	return "; did you mean " + strings.Join(names, " or ") + "?"
}
