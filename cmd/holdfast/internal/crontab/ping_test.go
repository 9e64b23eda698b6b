package crontab

import (
	"fmt"
	"strings"
	"testing"
)

const pingURL = "http://127.0.0.1/hunter2"

func TestPingChangesNeitherTheNameNorTheDigest(t *testing.T) {
	const lines = "@daily true\n@daily false\n"
	before, after := parse(lines), parse("# holdfast: --ping "+pingURL+"\n"+lines)
	if after.Problems != nil || after.Jobs[0].Ping == nil || after.Jobs[1].Ping != nil {
		t.Fatalf("want --ping for the first job alone; the problems are %v", after.Problems)
	}
	if after.Jobs[0].Name != before.Jobs[0].Name || Digest(after.Jobs) != Digest(before.Jobs) {
		t.Errorf("--ping has changed the digest, or the name to %s", after.Jobs[0].Name)
	}
	if flags := fmt.Sprint(after.Jobs[0].Flags()); !strings.Contains(flags, "--ping=xxxxx") {
		t.Errorf("the flags are %s", flags)
	}
}

func TestPingTakesVariablesFromTheFileAndTheDaemon(t *testing.T) {
	t.Setenv("PING_KEY", "hunter2")
	f := parse("MONITOR=http://127.0.0.1\n# holdfast: --ping $MONITOR/${PING_KEY}\n@daily true")
	if f.Problems != nil || f.Jobs[0].Ping.Secrets()[0] != pingURL {
		t.Errorf("the URL is wrong, or the problems are %v", f.Problems)
	}
}

func TestUnsetVariableInPingRefusesTheFileButNotItsCheck(t *testing.T) {
	const text = "# holdfast: --ping http://127.0.0.1/$NO_SUCH_KEY/report\n@daily true"
	if parse(text).Valid() {
		t.Error("the daemon accepts the file")
	}
	if f := Parse(text, Config{Group: "g"}); !f.Valid() || len(f.Problems) != 1 {
		t.Errorf("the check finds %v, want one warning", f.Problems)
	}
}

func TestDefaultOfAVariableInPingIsRefused(t *testing.T) {
	f := Parse("K=a\n# holdfast: --ping http://127.0.0.1/${K:-b}\n@daily true", Config{Group: "g"})
	if f.Valid() || !strings.Contains(fmt.Sprint(f.Problems), "expands only") {
		t.Errorf("the check finds %v", f.Problems)
	}
}

func TestMistakeWithPingIsReportedWithoutTheURL(t *testing.T) {
	for _, line := range []string{
		"# holdfast: --ping monitor/hunter2", "# holdfast: --ping http://127.0.0.1/ hunter2", "# holdfast: --ping= URL",
		"# holdfast: -ping=URL", "# holdfast: ---ping=URL", "# holdfast: --pingURL", "# holdfast: --ping:URL", "# holdfast: –ping URL",
		"# holdfast: --pnig URL", "# holdfast: --ttl --ping=URL", "# holdfast: --each=URL", "# holdfast: --ping URL --ping URL/2",
		"# holdfast: ping URL", "# --ping URL", "URL", "0 3 * URL", "@daily --ping URL true", "@daily true # holdfast: --ping URL",
		"HOLDFAST_PING=URL",
	} {
		problems := parse(strings.ReplaceAll(line, "URL", pingURL) + "\n@hourly true").Problems
		if problems == nil || strings.Contains(fmt.Sprint(problems), "hunter2") {
			t.Errorf("%q has the problems %v", line, problems)
		}
	}
}

func TestPingIsRefusedForAJobOfEveryReplica(t *testing.T) {
	for name, c := range map[string]struct {
		text     string
		defaults Options
	}{
		"--each":           {text: "# holdfast: --each --ping URL\n@daily true"},
		"two comments":     {text: "# holdfast: --ping URL\n# holdfast: --each\n@daily true"},
		"the command line": {text: "# holdfast: --ping URL\n@daily true", defaults: Options{Each: true}},
		"@reboot":          {text: "# holdfast: --ping URL\n@reboot true"},
		"unset variable":   {text: "# holdfast: --each --ping URL/$NO_SUCH_KEY\n@daily true"},
	} {
		f := Parse(strings.ReplaceAll(c.text, "URL", pingURL), Config{Group: "g", Defaults: c.defaults})
		if got := fmt.Sprint(f.Problems); f.Valid() || !strings.Contains(got, "hide another's failure") || strings.Contains(got, "hunter2") {
			t.Errorf("%s: the problems are %s", name, got)
		}
	}
	if f := Parse("# holdfast: --each=false --ping "+pingURL+"\n@daily true", Config{Group: "g", Defaults: Options{Each: true}}); !f.Valid() {
		t.Errorf("a job that turns --each off has the problems %v", f.Problems)
	}
}
