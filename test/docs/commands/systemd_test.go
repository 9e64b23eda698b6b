//go:build unix

package commands

import (
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// units returns the page's unit files by name. A comment in the first line gives each one's path.
func (p *page) units() map[string]string {
	found := map[string]string{}
	for _, text := range p.blocks("ini") {
		first, _, _ := strings.Cut(text, "\n")
		found[path.Base(first)] = text
	}
	return found
}

// setting returns the value of a key in a unit file, or "".
func setting(unit, key string) string {
	_, rest, _ := strings.Cut(unit, "\n"+key+"=")
	value, _, _ := strings.Cut(rest, "\n")
	return value
}

func TestSystemdGuide(t *testing.T) {
	t.Parallel()
	const password = "a password"
	p := openPage(t, "guides/systemd.md")
	p.replace("redis.example:6379", redistest.Start(t, redistest.Spec{Password: password}).Addr())
	p.replace("/usr/bin/holdfast", "holdfast")
	p.replace("/srv/app/", "./")
	p.freezeSchedule("@hourly", "'%s'")
	p.program("./report", blockingJob)
	p.program("./scheduler", blockingJob)
	units := p.units()

	// execStart does what systemd does before it starts a service, and returns the command.
	execStart := func(name string) string {
		unit := units[name]
		id, _, _ := strings.Cut(setting(unit, "LoadCredential"), ":")
		credentials := path.Dir(p.file("credentials/"+id, password+"\n"))
		p.sh("export " + quote(strings.ReplaceAll(setting(unit, "Environment"), "/run/credentials/"+name, credentials)))
		return setting(unit, "ExecStart")
	}
	p.checkScheduledJob(execStart("report.service"))
	p.checkElectedService(execStart("scheduler.service"), "scheduler")

	p.instead("systemctl", func(text string) {
		names, enables := strings.CutPrefix(text, "sudo systemctl enable --now ")
		if !enables && text != "sudo systemctl daemon-reload" {
			t.Errorf("unknown command: %s", text)
		}
		cannotBeEnabled := func(name string) bool { return setting(units[name], "WantedBy") == "" }
		if enables && slices.ContainsFunc(strings.Fields(names), cannotBeEnabled) {
			t.Errorf("%s: a unit is missing or has no WantedBy", text)
		}
	})
	p.run()
}
