//go:build unix

package commands

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// replace replaces text in the page's commands and output. Earlier calls take precedence.
// The addresses in real must be those of the test's servers; commands may then use them.
func (p *page) replace(shown, real string) {
	p.t.Helper()
	for _, addr := range addresses(real) {
		if !strings.HasPrefix(addr, "127.0.0.1:") {
			p.t.Fatalf("%q is not the address of a test server", addr)
		}
		p.own = append(p.own, addr)
	}
	p.replacements = append(p.replacements, shown, real)
}

// redis starts a server in place of the address shown, and a redis-cli that connects to it.
// args are the server's arguments.
func (p *page) redis(shown string, args ...string) *redistest.Server {
	p.t.Helper()
	server := redistest.Start(p.t, redistest.Spec{Args: args})
	p.replace(shown, server.Addr())
	// With --no-raw, replies look as they do on a terminal.
	p.program("redis-cli", fmt.Sprintf(`exec %s --no-raw -p %s "$@"`, quote(p.lookPath("redis-cli")), servertest.Port(server.Addr())))
	return server
}

// setenv exports a variable in the page's shell.
func (p *page) setenv(name, value string) {
	p.t.Helper()
	p.shell.run("export " + name + "=" + quote(value))
}

// file writes a file in the page's directory and returns its path.
func (p *page) file(name, content string) string {
	p.t.Helper()
	path := filepath.Join(p.dir, name)
	servertest.Check(p.t, os.MkdirAll(filepath.Dir(path), 0o700))
	servertest.Check(p.t, os.WriteFile(path, []byte(content), 0o600))
	return path
}

// program writes a shell script and returns its path. A name with a slash is relative to
// the page's directory, and any other is put on the PATH.
func (p *page) program(name, script string) string {
	p.t.Helper()
	path := filepath.Join(p.bin, name)
	if strings.Contains(name, "/") {
		path = filepath.Join(p.dir, name)
	}
	// If this process wrote the file, a concurrent fork could keep it open and so prevent its use.
	write := exec.Command("sh", "-c", `rm -f "$0" && mkdir -p "${0%/*}" && cat >"$0" && chmod +x "$0"`, path)
	write.Stdin = strings.NewReader("#!/bin/sh\n" + script + "\n")
	servertest.Check(p.t, write.Run())
	return path
}

// tools puts installed programs on the PATH.
func (p *page) tools(names ...string) {
	p.t.Helper()
	for _, name := range names {
		p.link(name, p.lookPath(name))
	}
}

// link puts the program at path on the PATH.
func (p *page) link(name, path string) {
	p.t.Helper()
	servertest.Check(p.t, os.Symlink(path, filepath.Join(p.bin, name)))
}

func (p *page) lookPath(name string) string {
	p.t.Helper()
	path, err := exec.LookPath(name)
	if err != nil {
		testutil.Missing(p.t, name)
	}
	return path
}

// varies makes shown output that matches one of the regular expressions stand for any
// match of it.
func (p *page) varies(patterns ...string) { p.varying = append(p.varying, patterns...) }

// remember is like varies, and also puts the real values into later commands and output,
// as a reader does who copies a token.
func (p *page) remember(patterns ...string) {
	p.varies(patterns...)
	p.remembered = append(p.remembered, patterns...)
}

// before calls f before each command that contains match.
func (p *page) before(match string, f func()) {
	p.hooks = append(p.hooks, &hook{match: match, before: f})
}

// after calls f after each command that contains match.
func (p *page) after(match string, f func()) {
	p.hooks = append(p.hooks, &hook{match: match, after: f})
}

// instead calls check with each command that contains match, and does not run it.
func (p *page) instead(match string, check func(text string)) {
	p.hooks = append(p.hooks, &hook{match: match, instead: check})
}

// background is for commands that a reader leaves running in another terminal. The page
// continues when a command that contains match has printed ready.
func (p *page) background(match, ready string) {
	p.hooks = append(p.hooks, &hook{match: match, ready: ready})
}

// blocks returns the blocks of a language other than the shell's. The caller must check them.
func (p *page) blocks(language string) (found []string) {
	p.t.Helper()
	p.checked = append(p.checked, language)
	for _, b := range p.all {
		if b.language == language {
			found = append(found, b.text)
		}
	}
	if found == nil {
		p.t.Fatalf("%s has no %s block", p.name, language)
	}
	return found
}

// try runs a command of the test in the page's shell, with the page's replacements.
func (p *page) try(text string) (output string, status int) {
	p.t.Helper()
	text = p.rewrite(text)
	servertest.Check(p.t, checkAddresses(text, p.own))
	// The page's own output and $? stay as they are.
	last, file := p.shell.status, filepath.Join(p.bin, ".output")
	status = p.shell.run(fmt.Sprintf("rm -f %[1]s; { %[2]s\n} >%[1]s 2>&1", quote(file), text))
	p.shell.status = last
	out, err := os.ReadFile(file)
	servertest.Check(p.t, err)
	return string(out), status
}

// sh is like try for a command that must succeed.
func (p *page) sh(text string) string {
	p.t.Helper()
	output, status := p.try(text)
	if status != 0 {
		p.t.Fatalf("%s: exit code %d, with the output:\n%s", text, status, output)
	}
	return output
}

// await repeats a command until it succeeds.
func (p *page) await(text string) {
	p.t.Helper()
	testutil.Eventually(p.t, "the success of "+text, func() bool {
		_, status := p.try(text)
		if status != 0 {
			time.Sleep(50 * time.Millisecond) // each attempt starts processes
		}
		return status == 0
	})
}

// quote returns s as one word for the shell.
func quote(s string) string { return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'" }
