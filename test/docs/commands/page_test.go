//go:build unix

package commands

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// basicTools are on the PATH of every page.
var basicTools = strings.Fields("cat chmod cut date echo env false grep head mkdir mv rm sed sh sleep tail touch true")

// A page is a Markdown file and the shell in which its commands run.
type page struct {
	t     *testing.T
	name  string // relative to docs
	dir   string // the shell's working directory
	bin   string // the shell's PATH
	shell *shell

	all     []block
	checked []string // the languages that were fetched with blocks

	replacements []string // pairs for strings.NewReplacer
	own          []string // the addresses of the test's servers
	varying      []string // patterns
	remembered   []string // patterns
	hooks        []*hook
}

// A hook changes how the commands that contain some text are run.
type hook struct {
	match string
	used  bool

	before, after func()
	instead       func(text string)
	ready         string // the output to wait for, if the command does not end
}

// openPage prepares to run a page. TestEveryPageHasATest looks for its calls.
func openPage(t *testing.T, name string) *page {
	t.Helper()
	testutil.NeedCommand(t, "bash")
	p := &page{t: t, name: name, dir: t.TempDir(), bin: t.TempDir(), all: parseBlocks(readPage(t, name))}
	p.link("holdfast", servertest.Command(t))
	p.tools(basicTools...)
	home := t.TempDir()
	// PGHOST keeps psql from the default socket.
	p.shell = startShell(t, p.dir, []string{"PATH=" + p.bin, "HOME=" + home, "TMPDIR=" + home, "PGHOST=" + home, "TZ=UTC"})
	return p
}

// manual is the folder of the pages.
const manual = "../../../docs/"

func readPage(t *testing.T, name string) string {
	t.Helper()
	return readFile(t, manual+name)
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	doc, err := os.ReadFile(path)
	servertest.Check(t, err)
	return string(doc)
}

// run runs the page's commands, and stops at the first that fails.
func (p *page) run() {
	p.t.Helper()
	var commands []command
	for _, b := range p.all {
		if b.isShell() {
			found, err := b.commands()
			if err != nil {
				p.t.Fatalf("%s: %v", p.name, err)
			}
			commands = append(commands, found...)
		} else if b.needsTest() && !slices.Contains(p.checked, b.language) {
			p.t.Errorf("%s:%d: nothing checks this block, whose language is %q", p.name, b.line, b.language)
		}
	}
	for i, c := range commands {
		mayFail := i+1 < len(commands) && commands[i+1].console && strings.HasPrefix(commands[i+1].text, "echo $?")
		if err := p.runWithHooks(c, mayFail); err != nil {
			p.t.Fatalf("%s:%d: %s\n%v", p.name, c.line, c.text, err)
		}
	}
	for _, h := range p.hooks {
		if !h.used {
			p.t.Errorf("%s: no command contains %q", p.name, h.match)
		}
	}
}

func (p *page) runWithHooks(c command, mayFail bool) error {
	p.t.Helper()
	var instead func(string)
	var ready string
	var after []func()
	for _, h := range p.hooks {
		if !strings.Contains(c.text, h.match) {
			continue
		}
		h.used = true
		switch {
		case h.before != nil:
			h.before()
		case h.after != nil:
			after = append(after, h.after)
		case h.instead != nil:
			instead = h.instead
		default:
			ready = h.ready
		}
	}
	if instead != nil {
		instead(c.text)
	} else if err := p.runCommand(c, ready, mayFail); err != nil {
		return err
	}
	for _, f := range after {
		f()
	}
	return nil
}

// runCommand runs c and compares its output. If ready is not empty, it leaves c running
// once that text has appeared.
func (p *page) runCommand(c command, ready string, mayFail bool) error {
	p.t.Helper()
	text := p.rewrite(c.text)
	if err := checkAddresses(text, p.own); err != nil {
		return err
	}
	if ready != "" {
		text = "{ " + text + "\n} &"
	}
	if status := p.shell.run(text); status != 0 && !mayFail {
		return fmt.Errorf("exit code %d, with the output:\n%s", status, p.shell.take())
	}
	if !testutil.Poll(func() bool { return strings.Contains(p.shell.peek(), ready) }) {
		return fmt.Errorf("%q did not appear in the output:\n%s", ready, p.shell.take())
	}
	if c.console && (c.inBackground() || ready != "") {
		testutil.Poll(func() bool { // the comparison below reports a timeout
			_, ok := matchOutput(p.rewrite(c.output), p.shell.peek(), p.varying)
			return ok
		})
	}
	output := p.shell.take()
	p.t.Logf("$ %s\n%s", text, output)
	if !c.console {
		return nil
	}
	return p.compare(c.output, output)
}

// compare checks a command's output, and notes the values that later commands use.
func (p *page) compare(shown, real string) error {
	values, ok := matchOutput(p.rewrite(shown), real, p.varying)
	if !ok {
		return fmt.Errorf("the output is:\n%s\nbut the page shows:\n%s", real, shown)
	}
	for sample, value := range values {
		for _, pattern := range p.remembered {
			if regexp.MustCompile(pattern).FindString(sample) == sample {
				p.replacements = append(p.replacements, sample, value)
			}
		}
	}
	return nil
}

// rewrite applies the test's replacements to text of the page.
func (p *page) rewrite(text string) string {
	return strings.NewReplacer(p.replacements...).Replace(text)
}

// TestEveryPageHasATest reads the tests' source, so that it also finds those of the soak.
func TestEveryPageHasATest(t *testing.T) {
	var source string
	tests, err := filepath.Glob("*_test.go")
	servertest.Check(t, err)
	for _, name := range tests {
		source += readFile(t, name)
	}
	guides, err := filepath.Glob(manual + "guides/*.md")
	servertest.Check(t, err)
	for _, name := range append(guides, "tutorial.md", "mistakes.md") {
		name = strings.TrimPrefix(name, manual)
		byClients := []string{"guides/agent.md", "guides/fencing-clients.md", "guides/node.md", "guides/python.md", "guides/schedulers.md"}
		if slices.Contains(byClients, name) { // test/clients runs their examples.
			continue
		}
		call := fmt.Sprintf("openPage(t, %q)", name)
		if slices.ContainsFunc(parseBlocks(readPage(t, name)), block.needsTest) && !strings.Contains(source, call) {
			t.Errorf("no test runs the blocks of %s; add one that calls %s", name, call)
		}
	}
}
