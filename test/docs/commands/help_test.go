//go:build unix

package commands

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

var (
	helpExamples = regexp.MustCompile(`(?m)^Examples:\n((?:(?:  .*)?\n)+)`)
	helpList     = regexp.MustCompile(`(?m)^(.*):\n((?:  [a-z-]+  +[A-Z].*\n)+)`)
	helpEntry    = regexp.MustCompile(`(?m)^  ([a-z-]+)`)
	besideText   = regexp.MustCompile(`(?m)^ *[^#\s].*\S  +\S.*`)
)

// examplesInHelp returns the examples of a command and of all that its help lists, by subject.
func examplesInHelp(t *testing.T, subject ...string) map[string]string {
	out, err := exec.Command(servertest.Command(t), append([]string{"help"}, subject...)...).Output()
	servertest.Check(t, err)
	examples := map[string]string{}
	if m := helpExamples.FindStringSubmatch(string(out)); m != nil {
		examples[strings.Join(append([]string{"help"}, subject...), " ")] = m[1]
	}
	if len(subject) == 0 { // The topics are one level below the root too.
		topics, err := exec.Command(servertest.Command(t), "help", "topics").Output()
		servertest.Check(t, err)
		out = slices.Concat(out, []byte("\n"), topics)
	}
	for _, list := range helpList.FindAllStringSubmatch(string(out), -1) {
		if len(subject) > 0 && list[1] != "Commands" {
			continue
		}
		for _, entry := range helpEntry.FindAllStringSubmatch(list[2], -1) {
			maps.Copy(examples, examplesInHelp(t, append(slices.Clone(subject), entry[1])...))
		}
	}
	return examples
}

// pasteInto gives text to a shell in which each program only notes its arguments. It returns those
// calls, sorted because of pipelines, and the shell's output.
func pasteInto(t *testing.T, text string, shell ...string) (calls []string, output string) {
	dir := t.TempDir()
	const note = "#!/bin/sh\nprintf '%s\\n' \"${0##*/} $(printf '[%s]' \"$@\")\" >>calls\n"
	for name := range strings.FieldsSeq("holdfast build-index cat curl import-shard jq kubectl switch-over upload") {
		servertest.Check(t, os.WriteFile(filepath.Join(dir, name), []byte(note), 0o755))
	}
	servertest.WriteFile(t, dir, "staging.handle")
	servertest.WriteFile(t, dir, "calls")
	cmd := exec.Command(shell[0], shell[1:]...)
	cmd.Dir, cmd.Env = dir, []string{"PATH=" + dir, "HOME=" + dir}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // An interactive shell would take the terminal.
	cmd.Stdin = strings.NewReader(text + "\nholdfast still reads commands\n")
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Errorf("%s: %v\n%s", shell, err, out)
	}
	return slices.Sorted(strings.Lines(readFile(t, filepath.Join(dir, "calls")))), string(out)
}

// At its prompt, zsh has no comments. A line that starts with # is an unknown command, which does
// no harm unless the line has a quote or a second command.
func TestExamplesInTheHelpCanBePasted(t *testing.T) {
	t.Parallel()
	testutil.NeedCommand(t, "bash")
	testutil.NeedCommand(t, "zsh")
	all := examplesInHelp(t)
	for _, name := range []string{"help", "help run", "help latch wait", "help kinds"} {
		if all[name] == "" {
			t.Errorf("%s has no examples; update the patterns to match its layout", name)
		}
	}
	complaint := regexp.MustCompile(`(?m)(zsh|bash): .*`)
	harmless := regexp.MustCompile(`not found: #$|job control|process group`)
	for name, examples := range all {
		if line := besideText.FindString(examples); line != "" {
			t.Errorf("%s: the text beside this command becomes its arguments:\n%s", name, line)
		}
		want, _ := pasteInto(t, examples, "bash", "--norc")
		for _, shell := range [][]string{{"bash", "--norc", "-i"}, {"zsh", "-f", "-i"}} {
			got, output := pasteInto(t, examples, shell...)
			if !slices.Equal(got, want) {
				t.Errorf("%s: %s ran\n%s\nbut a script runs\n%s", name, shell[0], strings.Join(got, ""), strings.Join(want, ""))
			}
			for _, message := range complaint.FindAllString(output, -1) {
				if !harmless.MatchString(message) {
					t.Errorf("%s: %s", name, message)
				}
			}
		}
	}
}
