//go:build unix

package cli

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"pgregory.net/rapid"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
)

// Whatever follows the command's name, the command gets exactly that or does not run.
func TestCommandArgumentsAreNeverFlags(t *testing.T) {
	t.Setenv("PATH", "")
	flags := rapid.SliceOfN(rapid.SampledFrom([][]string{
		{"-n"}, {"-xw", "5"}, {"-E0"}, {"--ttl=5s"}, {"--label", "--"}, {"--label", "-h"}, {"--label", "ls"},
	}), 0, 2)
	words := rapid.SliceOf(rapid.SampledFrom([]string{"-h", "--help", "--version", "--json", "--quiet", "-c", "-w", "--", "-", "", "ls", "a b"}))
	rapid.Check(t, func(t *rapid.T) {
		draw := func(label string) []string { return slices.Concat(flags.Draw(t, label)...) }
		first, second, third := draw("before run"), draw("before the name"), draw("after the name")
		dashes := rapid.SliceOfN(rapid.Just("--"), 0, 1).Draw(t, "dashes")
		command := append([]string{"job"}, words.Draw(t, "arguments")...)
		args := slices.Concat(first, []string{"run"}, second, []string{"name"}, third, dashes, command)

		out := output.NewPrinter(io.Discard)
		root := newRootCmd(out)
		root.SetOut(io.Discard)
		run, _, _ := root.Find([]string{"run"})
		var got []string
		run.RunE = func(_ *cobra.Command, args []string) error { got = args; return nil }
		code := execute(root, args, out)

		want, wantCode := append([]string{"name"}, command...), 0
		if len(dashes) == 0 && (len(third) > 0 || slices.Contains(command, "--")) {
			want, wantCode = nil, 64
		}
		if code != wantCode || !slices.Equal(got, want) || out.Quiet || code == 0 && out.JSON {
			t.Fatalf("%q: code %d, operands %q, quiet %v, json %v; want %d, %q", args, code, got, out.Quiet, out.JSON, wantCode, want)
		}
	})
}

// No command runs, because PATH is empty, and no connection is made, because the
// port is invalid.
func TestNoArgumentIsEchoedWithItsPassword(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	t.Setenv("PATH", "")
	t.Setenv("SHELL", "none")
	t.Setenv("XDG_STATE_HOME", dir)
	t.Setenv("HOME", dir)
	t.Setenv("HOLDFAST_STORE", "sqlite:")

	const secret, addr = "hunter2", "127.0.0.1:99999"
	passwords := rapid.SampledFrom([]string{"", "a@", "a/", "a#", "a?", "a ", "a:", "a,", "%", `"`, "{", "\t", "\xff"})
	forms := rapid.SampledFrom([]string{
		"redis://:%s@" + addr, " REDIS://ann:%s@" + addr + "/0\r", `"rediss://:%s@` + addr + `"`,
		"postgres://ann:%s@" + addr, "ann:%s@" + addr, "redis://" + addr + "?password=%s",
		"rediss://" + addr + ",password=%s,ssl=True", addr + ",password=%s", "port=99999 password=%s",
		"redis-cli -p 99999 -a %s", "mysql -p%s", "PGPASSWORD=%s", "HOLDFAST_STORE=redis://:%s@" + addr,
	})
	flags := rapid.SampledFrom(strings.Fields("--store -store --stor ---store --ttl --wait -w -E -c -n -xn -s --label --json --token --owner --on-lost"))
	commands := rapid.SampledFrom([]string{
		"", "run", "run x", "run x --", "run x -- job", "run x job", "ls", "show", "show x", "unlock", "unlock x",
		"doctor", "init", "help", "version", "completion", "completion bash",
	})
	rapid.Check(t, func(t *rapid.T) {
		for range 20 {
			args := strings.Fields(commands.Draw(t, "command"))
			text := fmt.Sprintf(forms.Draw(t, "form"), passwords.Draw(t, "password")+secret)
			flag := flags.Draw(t, "flag")
			parts := rapid.SampledFrom([][]string{{text}, {flag, text}, {flag + "=" + text}, {flag + text}, {"--json"}, {"--"}})
			for _, part := range rapid.SliceOfN(parts, 1, 3).Draw(t, "parts") {
				args = slices.Insert(args, len(args)-rapid.IntRange(0, len(args)).Draw(t, "position"), part...)
			}
			os.Setenv("HOLDFAST_STORE", rapid.SampledFrom([]string{"sqlite:", "sqlite:", text}).Draw(t, "variable"))
			if got := captureOutput(t, filepath.Join(dir, "output"), args); strings.Contains(got, secret) {
				t.Fatalf("%q printed %s", args, got)
			}
		}
	})
}

// captureOutput runs holdfast in this process and returns all that it prints.
func captureOutput(t *rapid.T, path string, args []string) string {
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	defer func(stdout, stderr *os.File) { os.Stdout, os.Stderr = stdout, stderr }(os.Stdout, os.Stderr)
	os.Stdout, os.Stderr = f, f
	out := output.NewPrinter(f)
	execute(newRootCmd(out), args, out)
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
