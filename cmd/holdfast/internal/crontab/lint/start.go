package lint

import (
	"fmt"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"

	"mvdan.cc/sh/v3/syntax"

	"github.com/holdfast-go/holdfast/internal/lazyregexp"
)

// maxFindings limits those of one command.
const maxFindings = 3

// A start follows a command as the shell would run it, and finds the programs, directories and files
// that it lacks. It says nothing where an earlier part of the command may have changed them.
type start struct {
	*Checker
	command string
	dialect dialect

	dir          string   // "" if it is unknown
	envChanged   bool     // variables, PATH and functions are unknown
	assigned     []string // further variables that are unknown
	filesChanged bool     // any file may have been created
	written      []string // by redirections
	stopped      bool     // the rest runs only if something exists
	searched     uint     // the end of the last compound command without a test of a file
	findings     []string
}

var (
	builtins = strings.Fields(": [ alias bg break continue echo exit false fc fg getopts jobs kill local logout print printf pwd read readonly " +
		"return set setopt shift test times trap true ulimit umask unalias unset wait")
	// createsFiles matches the programs that often create what a later part of the command uses.
	createsFiles = lazyregexp.New(`^(?:make|go|cargo|g?cc|mvn|gradlew?|git|svn|tar|unzip|gunzip|cp|mv|ln|install|mkdir|chmod|chown|mount|sshfs|curl|wget|rsync|scp|tee|virtualenv)$`)
	installs     = lazyregexp.New(`^(?:apt|apt-get|apk|dnf|yum|pip3?|pipx|uv|npm|yarn|pnpm|gem|bundle|composer)$`)
	fileTest     = lazyregexp.New(`\s-[defrswxL]\s`)
	interpreter  = lazyregexp.New(`^(?:(?:ba|da|z)?sh|python[\d.]*|php[\d.]*|node|ruby|perl)$`)
	scriptFile   = lazyregexp.New(`^[^-].*\.(?:sh|bash|py|php|[cm]?js|rb|pl)$|^(?:.*/)?artisan$`)
)

func (s *start) walk(root syntax.Node) {
	syntax.Walk(root, func(node syntax.Node) bool {
		if s.stopped || len(s.findings) >= maxFindings {
			return false
		}
		switch n := node.(type) {
		case *syntax.Subshell, *syntax.CmdSubst, *syntax.ProcSubst:
			if node != root {
				dir := s.dir
				s.walk(n)
				s.dir = dir
				return false
			}
		case *syntax.IfClause, *syntax.CaseClause, *syntax.WhileClause, *syntax.TestClause:
			if at := n.End().Offset(); at > s.searched { // A nested one has been searched.
				s.stopped, s.searched = fileTest().MatchString(s.source(n)), at
			}
		case *syntax.FuncDecl:
			s.envChanged, s.dir = true, ""
			return false
		case *syntax.WordIter:
			s.assign(n.Name.Value)
		case *syntax.DeclClause:
			for _, a := range n.Args {
				if a.Name == nil {
					s.envChanged = true
				} else {
					s.assign(a.Name.Value)
				}
			}
		case *syntax.TimeClause:
			if s.dialect == dash && !s.envChanged && s.find("time") == "" {
				s.findings = append(s.findings, needsBash("keyword time"))
			}
		case *syntax.Stmt:
			for _, r := range n.Redirs {
				s.redirect(r)
			}
		case *syntax.CallExpr:
			s.call(n)
		}
		return !s.stopped
	})
}

func (s *start) source(n syntax.Node) string {
	end := min(int(n.End().Offset()), len(s.command))
	return s.command[min(int(n.Pos().Offset()), end):end]
}

func (s *start) report(format string, args ...any) {
	s.findings = append(s.findings, fmt.Sprintf(format, args...))
}

func (s *start) assign(name string) {
	s.assigned, s.envChanged = append(s.assigned, name), s.envChanged || name == "PATH" || name == "CDPATH" || len(s.assigned) > 100
}

// locate returns the path of a file, or "" if its present state says nothing.
func (s *start) locate(name string) string {
	if name == "" || s.filesChanged || s.dir == "" && name[0] != '/' {
		return ""
	}
	if name[0] != '/' {
		name = s.dir + "/" + name // Cleaning would misread a .. after a link.
	}
	if slices.Contains(s.written, path.Clean(name)) {
		return ""
	}
	return name
}

func (s *start) redirect(r *syntax.Redirect) {
	if r.Op != syntax.RdrOut && r.Op != syntax.AppOut && r.Op != syntax.RdrAll && r.Op != syntax.AppAll {
		return
	}
	name, whole := s.expand(r.Word)
	if !whole {
		name = name[:strings.LastIndexByte(name, '/')+1]
	}
	if name = s.locate(name); name == "" || strings.HasPrefix(name, "/dev/") || strings.HasPrefix(name, "/proc/") {
		return
	}
	if err := checkOutput(name, whole); err != nil {
		s.report("the file of the redirection at byte %d of the command %v", r.OpPos.Offset()+1, err)
	}
	s.written, s.filesChanged = append(s.written, path.Clean(name)), len(s.written) > 100
}

func (s *start) call(n *syntax.CallExpr) {
	for _, a := range n.Assigns {
		if a.Name != nil {
			s.assign(a.Name.Value)
		}
	}
	for args := n.Args; len(args) > 0; args = s.wrapped(args) {
		name, whole := s.expand(args[0])
		switch {
		case !whole, name == "eval":
			s.envChanged, s.dir = true, ""
			return
		case name == "cd", name == "pushd", name == "popd":
			s.changeDir(args[1:], name == "cd")
		case name == "." || name == "source":
			if len(args) > 1 && strings.Contains(s.source(args[1]), "/") {
				s.script(args[1])
			}
			s.envChanged = true
		case name == "test" || name == "[":
			s.stopped = fileTest().MatchString(s.source(n))
		case name == "command", name == "which", name == "type", name == "hash", name == "mountpoint":
			s.stopped = true
		case name == "read", name == "unset", name == "alias":
			s.envChanged = true
		case name != "exec" && !slices.Contains(builtins, name) && !slices.Contains(bashBuiltins, name):
			s.program(name, args, len(n.Assigns) > 0)
		}
	}
}

func (s *start) changeDir(args []*syntax.Word, plain bool) {
	dir := ""
	if plain && len(args) == 1 {
		if name, whole := s.expand(args[0]); whole && !strings.HasPrefix(name, "-") && s.getenv("CDPATH") == "" {
			dir = s.locate(name)
		}
	}
	if s.dir = dir; dir == "" {
		return
	}
	if info, err := os.Stat(dir); err != nil || !info.IsDir() {
		s.report("the directory of cd at byte %d of the command was not found on this machine", args[0].Pos().Offset()+1)
		s.stopped = true
	}
}

func (s *start) program(name string, args []*syntax.Word, afterAssignment bool) {
	var err error
	if strings.Contains(name, "/") {
		if file := s.locate(name); file != "" {
			err = s.checkProgram(file, s.dir, !s.envChanged)
		}
	} else if !s.envChanged && s.getenv("BASH_FUNC_"+name+"%%") == "" {
		err = s.checkName(name, s.dir)
	}
	switch base := path.Base(name); {
	case err == errNotFound && args[0].Pos().Offset() == 0 && len(args) > 1 && userName().MatchString(name):
		s.report("the command %q %v; if it is a user, create it and start holdfast cron as that user", name, err)
	case err != nil:
		s.report("%s %v", s.describe("command", args[0], afterAssignment), err)
	case interpreter().MatchString(base) && len(args) > 1:
		if script, _ := s.expand(args[1]); scriptFile().MatchString(script) && (strings.Contains(script, "/") || s.find(script) == "") {
			s.script(args[1])
		}
		s.filesChanged = s.filesChanged || args[1].Lit() == "-m" // as in python -m venv
	case installs().MatchString(base):
		s.filesChanged, s.envChanged = true, true
	case createsFiles().MatchString(base):
		s.filesChanged = true
	}
}

var userName = lazyregexp.New(`^[a-z_][a-z\d_-]{0,31}$`)

func (s *start) script(w *syntax.Word) {
	if name, whole := s.expand(w); whole && s.locate(name) != "" {
		if _, err := os.Stat(s.locate(name)); err != nil {
			s.report("%s was not found on this machine", s.describe("script", w, false))
		}
	}
}

var plainName = lazyregexp.New(`^[\w./~+-]{1,200}$`)

// describe names a word unless it could be the rest of a secret that lacks its quotes.
func (s *start) describe(what string, w *syntax.Word, afterAssignment bool) string {
	at, text := int(w.Pos().Offset()), s.source(w)
	before := s.command[:min(at, len(s.command))]
	startsWord := at == 0 || strings.HasSuffix(before, " ")
	if plainName().MatchString(text) && startsWord && (!afterAssignment && !strings.HasSuffix(before, "; ") || strings.HasPrefix(text, "./")) {
		return "the " + what + " " + strconv.Quote(text)
	}
	return fmt.Sprintf("the %s at byte %d", what, at+1)
}

var (
	wrappers = strings.Fields("exec env nice ionice nohup timeout chronic cronic setsid flock holdfast")
	// wrapperOption matches the options of wrappers that are known to take no word as their value.
	wrapperOption = lazyregexp.New(`^(?:-[nwkx]|-[cnwk]?\d+|[\d.]+[smhd]?)$`)
	assignment    = lazyregexp.New(`^(\w+)=`)
)

// wrapped returns the command that a program such as nice starts, or nil if that is not known.
func (s *start) wrapped(args []*syntax.Word) []*syntax.Word {
	name := path.Base(args[0].Lit())
	if !slices.Contains(wrappers, name) || s.stopped || len(s.findings) > 0 {
		return nil
	}
	if name == "holdfast" {
		if i := slices.IndexFunc(args, func(w *syntax.Word) bool { return w.Lit() == "--" }); i > 1 && args[1].Lit() == "run" {
			return args[i+1:]
		}
		return nil
	}
	needsOperand := name == "flock"
	for args = args[1:]; len(args) > 0; args = args[1:] {
		text := s.source(args[0])
		switch m := assignment().FindStringSubmatch(text); {
		case wrapperOption().MatchString(text):
		case text[0] == '-':
			return nil
		case m != nil && name == "env":
			s.assign(m[1])
		case needsOperand:
			needsOperand = false
		default:
			return args
		}
	}
	return nil
}

// expand returns as much of the start of a word's value as is known.
func (s *start) expand(w *syntax.Word) (value string, whole bool) {
	return s.expandParts(w.Parts, false)
}

func (s *start) expandParts(parts []syntax.WordPart, quoted bool) (value string, whole bool) {
	for i, part := range parts {
		text, known := "", false
		switch p := part.(type) {
		case *syntax.Lit:
			text, known = p.Value, p.Value == "[" || !strings.ContainsAny(p.Value, `\*?[{`)
			if i == 0 && !quoted && strings.HasPrefix(text, "~") {
				home, set := s.variable("HOME")
				text, known = home+text[1:], known && set && (text == "~" || text[1] == '/')
			}
		case *syntax.SglQuoted:
			text, known = p.Value, !p.Dollar
		case *syntax.DblQuoted:
			if text, known = s.expandParts(p.Parts, true); !known {
				return value + text, false
			}
		case *syntax.ParamExp:
			if p.Param != nil && strings.Trim(s.source(p), "${}") == p.Param.Value {
				text, known = s.variable(p.Param.Value)
				known = known && (quoted || !strings.ContainsAny(text, " \t\n*?["))
			}
		}
		if !known {
			return value, false
		}
		value += text
	}
	return value, true
}

// variable takes one that is not set for unknown, because the daemon may get it where --check does not.
func (s *start) variable(name string) (value string, known bool) {
	value = s.getenv(name)
	return value, value != "" && len(value) < 4096 && !s.envChanged && !slices.Contains(s.assigned, name) && !strings.HasSuffix(name, "PWD")
}
