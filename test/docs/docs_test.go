// Package docs tests the module's Markdown pages against the code: their Go blocks
// must compile, and the tests, flags and links that they mention must exist.
package docs

import (
	"io/fs"
	"os"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// module is the repository root.
var module = os.DirFS("../..")

// read returns the content of a file, given its path from the repository root.
func read(t *testing.T, name string) string {
	t.Helper()
	b, err := fs.ReadFile(module, name)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// files returns the module's files whose names match one of the patterns.
func files(t *testing.T, patterns ...string) []string {
	t.Helper()
	var found []string
	err := fs.WalkDir(module, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			if name == ".git" || name == "build" || path.Base(name) == "node_modules" {
				return fs.SkipDir
			}
			return err
		}
		for _, p := range patterns {
			if ok, _ := path.Match(p, path.Base(name)); ok {
				found = append(found, name)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// blocks returns the fenced blocks in doc that are marked with language.
func blocks(doc, language string) []string {
	var found []string
	fence := regexp.MustCompile("(?ms)^```" + language + "\n(.*?)^```$")
	for _, m := range fence.FindAllStringSubmatch(doc, -1) {
		found = append(found, m[1])
	}
	return found
}

// codeOfBlocks returns the files from which a page may quote: the tests and the example programs.
func codeOfBlocks(t *testing.T) []string {
	t.Helper()
	return slices.DeleteFunc(files(t, "*.go"), func(name string) bool {
		return !strings.HasSuffix(name, "_test.go") && !strings.HasPrefix(name, "examples/")
	})
}

// TestGoBlocks checks that each Go block appears in a compiled file, ignoring
// indentation and comments.
func TestGoBlocks(t *testing.T) {
	var code strings.Builder
	for _, name := range codeOfBlocks(t) {
		code.WriteString(normalize(read(t, name)))
	}
	n := 0
	for _, name := range files(t, "*.md") {
		for _, block := range blocks(read(t, name), "go") {
			n++
			if !strings.Contains(code.String(), normalize(block)) {
				t.Errorf("%s: this block is not compiled; copy it into a *_test.go file:\n%s", name, block)
			}
		}
	}
	if n == 0 {
		t.Error("no Go blocks were found")
	}
}

// normalize removes indentation, comments and empty lines.
func normalize(code string) string {
	comment := regexp.MustCompile(`(^|\s)// .*$`)
	var b strings.Builder
	for line := range strings.Lines(code) {
		if line = strings.TrimSpace(comment.ReplaceAllString(strings.TrimSpace(line), "")); line != "" {
			b.WriteString(line + "\n")
		}
	}
	return b.String()
}

// TestCommandFlags checks the flags in the examples of the pages and of the help. It asks the
// built command which subcommands and flags it has.
func TestCommandFlags(t *testing.T) {
	program := servertest.Command(t)
	texts := map[string]string{}
	example := regexp.MustCompile("(?m)(^|`)  \\S.*") // The help indents them with two spaces.
	for _, name := range files(t, "*.md", "*.go") {
		if path.Ext(name) == ".md" {
			texts[name] = read(t, name)
		} else if strings.HasPrefix(name, "cmd/holdfast/") && !strings.HasSuffix(name, "_test.go") {
			texts[name] = strings.Join(example.FindAllString(read(t, name), -1), "\n")
		}
	}
	commands := completions(t, program, "")
	for _, sub := range completions(t, program, "latch", "") {
		commands = append(commands, "latch "+sub)
	}
	flag := regexp.MustCompile(`(?:^| )(--[a-z-]+)`)
	seen := map[string]bool{}
	for _, command := range commands {
		if command == "help" || command == "completion" || command == "latch" { // A subcommand follows.
			continue
		}
		defined := completions(t, program, append(strings.Fields(command), "--")...)
		call := regexp.MustCompile("holdfast " + command + " ([^\n|`#&;)\"]*)")
		if command == "run" || command == "elect" { // The flags after -- belong to the job.
			call = regexp.MustCompile("holdfast " + command + " ([^\n]*?) -- ")
		}
		for name, text := range texts {
			for _, m := range call.FindAllStringSubmatch(text, -1) {
				for _, f := range flag.FindAllStringSubmatch(m[1], -1) {
					seen[command+path.Ext(name)] = true
					if !slices.Contains(defined, f[1]) {
						t.Errorf("%s: holdfast %s has no %s", name, command, f[1])
					}
				}
			}
		}
	}
	for _, c := range []string{"run", "ls", "show", "unlock", "doctor"} {
		if !seen[c+".go"] {
			t.Errorf("no flags of holdfast %s were found in the help", c)
		}
	}
	if !seen["run.md"] {
		t.Error("no flags of holdfast run were found in the pages")
	}
}

// completions returns the words that the command offers a shell for the last of args.
func completions(t *testing.T, program string, args ...string) []string {
	t.Helper()
	out, err := exec.Command(program, append([]string{"__completeNoDesc"}, args...)...).Output()
	if err != nil {
		t.Fatal(err)
	}
	words := strings.Fields(string(out))
	return words[:len(words)-1] // The last line is a directive for the shell.
}

// TestMakeTargets checks that the make targets in the pages exist.
func TestMakeTargets(t *testing.T) {
	makefile := read(t, "Makefile")
	call := regexp.MustCompile("(?m)[`\n]make ([a-z-]+)")
	for _, name := range files(t, "*.md", "run") {
		for _, m := range call.FindAllStringSubmatch(read(t, name), -1) {
			if !strings.Contains(makefile, "\n"+m[1]+": ") {
				t.Errorf("%s: unknown make target %s", name, m[1])
			}
		}
	}
}

// TestLinks checks that relative links point to existing files and headings.
func TestLinks(t *testing.T) {
	link := regexp.MustCompile(`\]\(([^)#:]*)(?:#([^)]*))?\)`)
	goBlock := regexp.MustCompile("(?ms)^```go\n.*?^```$") // A generic call looks like a link.
	n := 0
	for _, name := range files(t, "*.md") {
		for _, m := range link.FindAllStringSubmatch(goBlock.ReplaceAllString(read(t, name), ""), -1) {
			n++
			target, anchor := name, m[2]
			if m[1] != "" {
				target = path.Join(path.Dir(name), m[1])
			}
			if _, err := fs.Stat(module, target); err != nil {
				t.Errorf("%s: link to %s: %v", name, m[1], err)
			} else if anchor != "" && path.Ext(target) == ".md" && !anchors(read(t, target))[anchor] {
				t.Errorf("%s: %s has no heading #%s", name, target, anchor)
			}
		}
	}
	if n == 0 {
		t.Error("no links were found")
	}
}

// anchors returns the anchors that GitHub generates for the headings in doc.
func anchors(doc string) map[string]bool {
	punctuation := regexp.MustCompile(`[^\pL\pN _-]`)
	found := map[string]bool{}
	for _, m := range regexp.MustCompile(`(?m)^#+ (.*)`).FindAllStringSubmatch(doc, -1) {
		text := punctuation.ReplaceAllString(strings.ToLower(m[1]), "")
		found[strings.ReplaceAll(text, " ", "-")] = true
	}
	return found
}

// TestNoLocalPaths checks that no page contains a path from its author's machine.
func TestNoLocalPaths(t *testing.T) {
	localPath := regexp.MustCompile(`/(work|root|tmp|home/[a-z]+)/`)
	for _, name := range files(t, "*.md") {
		if p := localPath.FindString(read(t, name)); p != "" {
			t.Errorf("%s mentions %s", name, p)
		}
	}
}
