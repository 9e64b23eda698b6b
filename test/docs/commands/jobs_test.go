//go:build unix

package commands

import (
	"fmt"
	"os"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// processID is a pattern for page.varies that matches a process ID after "pid" or before
// the column WHAT of a shell job. Other small numbers, such as exit codes, must be exact.
const processID = `pid \d+|\b\d+ sh\b`

// showsThisHost makes a host name on the page stand for this machine's.
func (p *page) showsThisHost(shown string) {
	p.t.Helper()
	p.replacements = append(p.replacements, shown, p.hostname())
}

func (p *page) hostname() string {
	p.t.Helper()
	host, err := os.Hostname()
	servertest.Check(p.t, err)
	return host
}

// blockingJob is a script for page.program. Under page.hold it runs until it gets a signal,
// and otherwise it prints "ran".
const blockingJob = `[ -z "$BLOCK" ] || { touch started; exec sleep 600; }; echo ran`

// hold starts a command whose job is blockingJob, and waits until that job runs. It returns
// a function that sends the command SIGTERM and returns its exit code.
func (p *page) hold(text string) (stop func() int) {
	p.t.Helper()
	pid := p.sh("rm -f started; BLOCK=1 " + text + " >holder.log 2>&1 & printf $!")
	p.await("[ -e started ]")
	return func() int {
		p.t.Helper()
		_, status := p.try("kill " + pid + "; wait " + pid)
		return status
	}
}

// wantHeld checks that a command finds its lock held.
func (p *page) wantHeld(text string) {
	p.t.Helper()
	p.wantExit(text, 75)
}

// wantExit checks a command's exit code and returns its output.
func (p *page) wantExit(text string, want int) string {
	p.t.Helper()
	output, status := p.try(text)
	if status != want {
		p.t.Fatalf("%s: exit code %d, want %d; the output is:\n%s", text, status, want, output)
	}
	return output
}

// wantOutput checks that a command succeeds with exactly this output.
func (p *page) wantOutput(text, want string) {
	p.t.Helper()
	if got := firstPause.ReplaceAllString(p.sh(text), ""); got != want {
		p.t.Fatalf("%s: the output is %q, want %q", text, got, want)
	}
}

// checkScheduledJob checks that a command with blockingJob runs it once per period.
func (p *page) checkScheduledJob(text string) {
	p.t.Helper()
	p.wantOutput(text, "ran\n")
	p.wantOutput(text, "")
}

// freezeSchedule replaces a schedule by one for which starts are punctual, and whose tick
// cannot change during the test.
func (p *page) freezeSchedule(shown, form string) {
	p.replace(shown, fmt.Sprintf(form, time.Now().UTC().Format("4 15 * * *")))
}

// checkElectedService checks that a command with blockingJob leads an election until it
// gets SIGTERM.
func (p *page) checkElectedService(text, election string) {
	p.t.Helper()
	stop := p.hold(text)
	p.wantOutput("holdfast leader "+election, p.hostname()+"\n")
	if status := stop(); status != 143 {
		p.t.Errorf("%s: exit code %d after SIGTERM, want 143", text, status)
	}
	p.wantExit("holdfast leader "+election, 66)
}
