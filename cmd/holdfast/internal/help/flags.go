package help

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// A Flag is a flag as the help and the man pages describe it.
type Flag struct {
	Name, Shorthand string
	Argument        string // "" if the flag takes none
	Usage           string // with the default
}

// A Group is a list of flags under a title.
type Group struct {
	Title string
	Flags []Flag
}

// Flags returns the flags of c in the groups that [FlagGroups] defines. A last group has the rest.
func Flags(c *cobra.Command) []Group {
	c.InitDefaultHelpFlag()
	c.InitDefaultVersionFlag()
	var groups []Group
	grouped := map[string]bool{}
	rest := Group{Title: "Flags"}
	for line := range strings.Lines(c.Annotations[FlagGroups]) {
		title, names, _ := strings.Cut(line, ":")
		g := Group{Title: title}
		for name := range strings.FieldsSeq(names) {
			g.Flags, grouped[name] = append(g.Flags, describe(c.Flags().Lookup(name))), true
		}
		groups, rest.Title = append(groups, g), "Other flags"
	}
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if !grouped[f.Name] && !f.Hidden {
			rest.Flags = append(rest.Flags, describe(f))
		}
	})
	return append(groups, rest)
}

func describe(f *pflag.Flag) Flag {
	argument, usage := pflag.UnquoteUsage(f)
	if f.NoOptDefVal != "" {
		argument = ""
	} else if !slices.Contains([]string{"", "0", "[]"}, f.DefValue) {
		usage += " (default " + f.DefValue + ")"
	}
	return Flag{Name: f.Name, Shorthand: f.Shorthand, Argument: argument, Usage: usage}
}

func (g Group) rows() (rows []row) {
	for _, f := range g.Flags {
		short := "    "
		if f.Shorthand != "" {
			short = "-" + f.Shorthand + ", "
		}
		rows = append(rows, row{short + strings.TrimSpace("--"+f.Name+" "+f.Argument), f.Usage})
	}
	return rows
}
