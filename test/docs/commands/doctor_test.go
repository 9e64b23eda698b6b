//go:build unix

package commands

import (
	"regexp"
	"strings"
	"testing"
)

func TestDoctorGuide(t *testing.T) {
	p := openPage(t, "guides/doctor.md")
	p.redis("redis.example", "--maxmemory", "100mb", "--maxmemory-policy", "volatile-lru", "--appendonly", "yes")
	p.varies(`(?:\d+ (?:warnings?|unchecked), )*\d+ fine`) // the other checks depend on the machine
	p.run()
}

// The guide runs a remedy in a shell, where & would end the command and | would begin a pipe.
func TestPermissionsFromDoctorCanBePasted(t *testing.T) {
	t.Parallel()
	p := openPage(t, "guides/doctor.md")
	server := p.redis("redis.example")
	server.Do("ACL", "SETUSER", "app", "on", ">secret", "~app:*", "resetchannels", "+@all")
	p.setenv("HOLDFAST_STORE", "redis://app:secret@"+server.Addr()+"?prefix=app:")
	doctor := func() string {
		p.shell.run("holdfast doctor")
		return p.shell.take()
	}

	report := doctor()
	remedies := regexp.MustCompile(`redis-cli +ACL SETUSER .*`).FindAllString(report, -1)
	if len(remedies) == 0 {
		t.Fatalf("doctor suggests no permission:\n%s", report)
	}
	for _, remedy := range remedies {
		if status, out := p.shell.run(remedy), p.shell.take(); status != 0 || out != "OK\n" {
			t.Errorf("%s: got the exit code %d and %q, want OK", remedy, status, out)
		}
	}
	if report := doctor(); !strings.Contains(report, "has all permissions that locks need") {
		t.Errorf("a permission is still missing:\n%s", report)
	}
}
