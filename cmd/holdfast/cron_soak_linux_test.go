//go:build soak

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// privateCron runs Debian's cron with the file "crontab" as its only one. It must run in new
// mount and PID namespaces. Its mounts hide the machine's crontabs, PID file, log socket and
// mailer, so that a mail ends up in the file "mail".
const privateCron = `set -e
cp "$(command -v cron)" "cron-$0"
for dir in /etc/cron.d /etc/pam.d /var/spool /run /usr/sbin; do mount -t tmpfs -o mode=755 tmpfs $dir; done
: >/run/empty
for file in /etc/crontab /dev/log; do if [ -e $file ]; then mount --bind /run/empty $file; fi; done
printf '%s required pam_permit.so\n' auth account session >/etc/pam.d/cron
printf '#!/bin/sh\ncat >>%s/mail\n' "$PWD" >/usr/sbin/sendmail
chmod +x /usr/sbin/sendmail
mkdir -p /var/spool/cron/crontabs
install -m 600 crontab /var/spool/cron/crontabs/root
exec "./cron-$0" -f`

// Two cron daemons have the crontab of the manual. Its job runs once per tick, without a mail.
func TestCronStartsTheDocumentedLine(t *testing.T) {
	t.Parallel()
	if os.Geteuid() != 0 {
		t.Skip("not applicable: cron needs root")
	}
	testutil.NeedCommand(t, "cron")
	program, err := exec.LookPath("holdfast")
	if err != nil {
		t.Fatal(err)
	}
	e := newTestEnv(t)
	url := redistest.Start(t, redistest.Spec{}).URL()
	// The first client of a server that has just started waits for its pause, and says so.
	e.holdfast("--store", url, "--wait", "1m", "first", "--", "true").start().wantExit(0)
	e.write("crontab", documentedCrontab(t, map[string]string{
		"0 * * * *":             "* * * * *",
		"/usr/local/bin":        e.path("bin"),
		"/srv/app/report.sh":    e.path("bin/report.sh"),
		"redis://redis.example": url,
	}))
	if err := os.Mkdir(e.path("bin"), 0o755); err != nil {
		t.Fatal(err)
	}
	for name, script := range map[string]string{
		"holdfast":  program + ` "$@"; echo $? >>` + e.path("codes"),
		"report.sh": "echo $HOLDFAST_TICK >>" + e.path("runs"),
	} {
		if err := os.WriteFile(e.path("bin/"+name), []byte("#!/bin/sh\n"+script+"\n"), 0o755); err != nil {
			t.Fatal(err)
		}
	}

	if time.Now().Second() > 50 { // Both daemons must be up before the first tick.
		time.Sleep(12 * time.Second)
	}
	first := time.Now().Truncate(time.Minute).Add(time.Minute)
	var stderr []outputFile
	for _, machine := range []string{"a", "b"} {
		stderr = append(stderr, e.command("unshare", "--mount", "--pid", "--kill-child", "sh", "-c", privateCron, machine).start().err)
	}
	time.Sleep(time.Until(first.Add(time.Minute)))
	testutil.Poll(func() bool { return len(strings.Fields(e.read("codes"))) >= 4 })

	if codes, mail := e.read("codes"), e.read("mail"); codes != "0\n0\n0\n0\n" || mail != "" {
		t.Fatalf("exit codes %q and mail %q, want four zeros and none; cron printed %q", codes, mail, stderr)
	}
	runs := strings.Fields(e.read("runs"))
	if len(runs) != 2 {
		t.Fatalf("the job ran for %v, want two ticks", runs)
	}
	for i, text := range runs {
		want := first.Add(time.Duration(i) * time.Minute)
		if tick, err := time.Parse(time.RFC3339, text); err != nil || !tick.Equal(want) {
			t.Errorf("run %d had the tick %q, want %v", i+1, text, want)
		}
	}
}

// documentedCrontab returns the manual's crontab for cron, with each key replaced by its value.
func documentedCrontab(t *testing.T, replacements map[string]string) string {
	page, err := os.ReadFile(filepath.FromSlash("../../docs/guides/jobs.md"))
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "\n## When another scheduler starts the job\n")
	_, block, _ := strings.Cut(section, "```crontab\n")
	crontab, _, _ := strings.Cut(block, "```")
	for from, to := range replacements {
		if !strings.Contains(crontab, from) {
			t.Fatalf("the crontab lacks %q:\n%s", from, crontab)
		}
		crontab = strings.ReplaceAll(crontab, from, to)
	}
	return crontab
}
