package lint

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"

	"github.com/holdfast-go/holdfast/internal/lazyregexp"
)

// A reading finds text that is valid for the shell, but probably means something else to its author.
type reading struct {
	command string
	dialect dialect
	percent int // see Checker.Command

	background *syntax.Stmt // no wait has followed it
	finding    string
}

// find returns the first finding, or "".
func (r *reading) find(file *syntax.File) string {
	r.walk(file, false)
	if r.finding != "" || r.background == nil {
		return r.finding
	}
	if end := int(r.background.Semicolon.Offset()); end > 0 && end+1 < len(r.command) && r.command[end-1] != ' ' && !strings.ContainsRune(" \t)", rune(r.command[end+1])) {
		return "an & within a word ends the command there; put the word in quotes"
	}
	return "& puts work in the background, where its failure does not count; remove the &"
}

// walk visits a node, which is enclosed if it is within quotes or a substitution.
func (r *reading) walk(root syntax.Node, enclosed bool) {
	syntax.Walk(root, func(node syntax.Node) bool {
		if r.finding = cmp.Or(r.finding, r.bashism(node)); r.finding != "" {
			return false
		}
		switch n := node.(type) {
		case *syntax.DblQuoted, *syntax.CmdSubst, *syntax.ParamExp, *syntax.ArithmExp:
			if !enclosed {
				r.walk(n, true)
				return false
			}
		case *syntax.Stmt:
			if n.Background {
				r.background = n
			}
		case *syntax.CallExpr:
			r.finding = r.call(n)
		case *syntax.Redirect:
			if name := n.Word.Lit(); (name == "1" || name == "2") && n.Op != syntax.DplOut && n.Op != syntax.DplIn {
				r.finding = "the command redirects to a file named " + name + "; to join the two streams, write 2>&1"
			}
		case *syntax.Word:
			if !enclosed {
				r.finding = r.word(n)
			}
		case *syntax.Comment:
			if flagsComment().MatchString(n.Text) {
				r.finding = `flags after the command are only a comment; put them on a line before the job, after "# holdfast:"`
			} else if n.Text != "" && n.Text[0] != ' ' && endsWithOption().MatchString(r.command[:n.Hash.Offset()]) {
				r.finding = "the # after an option starts a comment; put the value in quotes"
			}
		}
		return true
	})
}

var (
	flagsComment   = lazyregexp.New(`(?i)^[#\s]*hold-?fast(?:\s*:|\W*\s\p{Pd}+\pL)`)
	endsWithOption = lazyregexp.New(`\s--?(?:channel|room|color|tag|label|topic|to|password)\s+$`)
	formatsPercent = strings.Fields("date printf find stat git curl time ffmpeg rotatelogs cronolog ts xargs expr")
)

func (r *reading) call(n *syntax.CallExpr) string {
	if slices.ContainsFunc(n.Assigns, func(a *syntax.Assign) bool { return a.Name != nil && a.Name.Value == "CRON_TZ" }) {
		return "CRON_TZ in a command does not change the schedule; give it a line of its own, before the job"
	}
	if len(n.Args) == 0 {
		return ""
	}
	if name := n.Args[0].Lit(); name == "wait" || name == "kill" {
		r.background = nil
	}
	for i, arg := range n.Args {
		text := arg.Lit()
		if text == "*" && i > 0 && n.Args[i-1].Lit() == "*" {
			return "the shell replaces the stars of a schedule in the command with file names; quote it, or give each job a line of its own"
		}
		if text != "" && slices.Contains(formatsPercent, path.Base(text)) && int(arg.Pos().Offset()) < r.percent && r.percent < int(n.End().Offset()) {
			r.percent = -1
		}
	}
	return ""
}

var (
	pasted = lazyregexp.New(`^(?:[^=]*=)?[“”„‘’]|^-?[‐‑–—−]+[A-Za-z]|[\x{a0}\x{202f}\x{200b}\x{2060}\x{feff}]`)
	// ordinaryPercent matches a format, a percentage, an escape in a URL and the zone of an address.
	ordinaryPercent = lazyregexp.New(`^(?:\+|-[\w-]+=|[^%]*(?:\d%$|::\w*%|%(?:[\dA-F]{2}|\d[\da-f]|[{(]|\d*[YymdHMSFTsjp](?:[^\pL]|$))))|^%$`)
)

// word checks the parts of a word that have no quotes.
func (r *reading) word(w *syntax.Word) string {
	for _, part := range w.Parts {
		lit, ok := part.(*syntax.Lit)
		if !ok {
			continue
		}
		start, end := int(lit.Pos().Offset()), int(lit.End().Offset())
		switch {
		case pasted().MatchString(lit.Value):
			return "the command has a typographic quote, dash or space, which the shell takes for a letter; type it again"
		case start <= r.percent && r.percent < end && !ordinaryPercent().MatchString(r.command[w.Pos().Offset():min(int(w.End().Offset()), len(r.command))]):
			return `% does not start the command's input, as it does in cron; use a pipe for input, or write \% for the character`
		case end >= len(r.command) && (len(lit.Value)-len(strings.TrimRight(lit.Value, `\`)))%2 == 1:
			return "a job cannot continue on the next line; join the lines"
		case r.dialect != bash && r.dialect != extended && braceList().MatchString(lit.Value):
			return needsBash("{a,b}")
		}
	}
	return ""
}

var (
	braceList    = lazyregexp.New(`(?:^|[^\\%])\{(?:[\w.*/-]*(?:,[\w.*/-]*)+|\d+\.\.\d+)\}`)
	bashBuiltins = strings.Fields("bind builtin caller compgen declare dirs disown enable let mapfile popd pushd readarray shopt source typeset")
)

func needsBash(feature string) string {
	return "the job's shell does not have bash's " + feature + "; put SHELL=/bin/bash before the job"
}

// bashism finds what only bash reads as it was meant. BusyBox has some of it.
func (r *reading) bashism(node syntax.Node) string {
	if r.dialect != dash && r.dialect != busybox {
		return ""
	}
	switch feature, inBusybox := bashFeature(node); {
	case feature == "", inBusybox && r.dialect == busybox:
		return ""
	case feature == "&>":
		return "the job's shell reads &> as &, which puts the work in the background; write >FILE 2>&1"
	default:
		return needsBash(feature)
	}
}

func bashFeature(node syntax.Node) (feature string, inBusybox bool) {
	switch n := node.(type) {
	case *syntax.Redirect:
		switch target := n.Word.Lit(); {
		case n.Op == syntax.RdrAll, n.Op == syntax.AppAll:
			return "&>", n.Op == syntax.RdrAll
		case n.Op == syntax.WordHdoc:
			return "<<<", false
		case n.Op == syntax.DplOut && strings.Trim(target, "0123456789-") != "":
			return ">&FILE", true
		}
	case *syntax.BinaryCmd:
		if n.Op == syntax.PipeAll {
			return "|&", false
		}
	case *syntax.TestClause:
		return "[[", true
	case *syntax.ArithmCmd, *syntax.CStyleLoop:
		return "((", false
	case *syntax.LetClause:
		return "let", true
	case *syntax.ProcSubst:
		return "process substitution", true
	case *syntax.ArrayExpr:
		return "arrays", false
	case *syntax.ExtGlob:
		return "extended patterns", false
	case *syntax.FuncDecl:
		if n.RsrvWord {
			return "keyword function", true
		}
	case *syntax.DeclClause:
		if slices.Contains(bashBuiltins, n.Variant.Value) {
			return n.Variant.Value, false
		}
	case *syntax.ParamExp:
		switch {
		case n.Index != nil, n.Excl:
			return "arrays and indirect variables", false
		case n.Slice != nil, n.Repl != nil:
			return "${NAME:N} and ${NAME/A/B}", true
		case n.Param != nil && n.Param.Value == "RANDOM":
			return "$RANDOM", true
		}
	case *syntax.CallExpr:
		if len(n.Args) == 0 {
			break
		}
		switch name := n.Args[0].Lit(); {
		case slices.Contains(bashBuiltins, name):
			return name, name == "source"
		case (name == "[" || name == "test") && slices.ContainsFunc(n.Args, func(w *syntax.Word) bool { return w.Lit() == "==" }):
			return "== in a test", true
		case name == "echo" && len(n.Args) > 1 && n.Args[1].Lit() == "-e":
			return "echo -e", true
		}
	}
	return "", false
}
