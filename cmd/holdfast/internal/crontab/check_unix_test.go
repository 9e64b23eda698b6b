//go:build unix

package crontab

import (
	"fmt"
	"os"
	"os/user"
	"strings"
	"testing"
)

// onTestMachine changes to a directory with all that the tests' jobs use. The default shell is dash.
func onTestMachine(t *testing.T) {
	inDirectoryWith(t, "a", "app/b", "shells/dash", "shells/bash", "shells/zsh", "shells/fish", "shells/false")
	for name := range strings.FieldsSeq("7z at curl date env flock holdfast mail make nice php python3 sh sleep tee timeout") {
		writeFile(t, "bin/"+name, "", 0o755)
	}
	writeFile(t, "plain.sh", "", 0o644)
	writeFile(t, "crlf", "#!/bin/sh\r\n", 0o755)
	writeFile(t, "orphan", "#!/usr/bin/env nosuch\n", 0o755)
	dir, _ := os.Getwd()
	t.Setenv("PATH", dir+"/bin")
	t.Setenv("HOME", dir)
	t.Setenv("BASH_ENV", "")
	t.Setenv("CDPATH", "")
	old := defaultShell
	defaultShell = dir + "/shells/dash"
	t.Cleanup(func() { defaultShell = old })
}

// crontabOf turns each line that starts with $ into a job.
func crontabOf(text string) string { return strings.ReplaceAll("\n"+text, "\n$ ", "\n@daily ")[1:] }

func TestLineThatCannotDoWhatItSaysGetsOneWarning(t *testing.T) {
	onTestMachine(t)
	for want, texts := range map[string][]string{
		"is missing": {
			"$ ./no", "$ cd app && ./a", "$ ./a && ./no >log", "$ A=hunter2 ./no", "$ nice -n 5 timeout 1h ./no", "$ flock -n f ./no", "$ ~/no",
			"$ holdfast run db -- ./no", "D=app\n$ \"$D/no\"", "$ (cd app; ./b); ./b", "$ [ $(date +%d) = 01 ] && ./no", "$ exec env A=b ./no",
		},
		"chmod +x":           {"$ ./plain.sh"},
		"not a file":         {"$ ./app"},
		"CRLF":               {"$ ./crlf"},
		"interpreter":        {"$ ./orphan"},
		"put ./ before it":   {"$ a"},
		"if it is a user":    {"$ nosuch ./a"},
		"was not found":      {"$ nosuch", "$ ./a | nosuch", "$ cd no && ./a", "$ python3 no.py", "$ . ./no; ./a", "$ ./a >>no/log", "$ ./a >no/$(date).log", "SHELL=/no/sh"},
		"at byte":            {"$ PASSWORD= hunter2 ./a", "$ ./a -pab;hunter2", "$ ./a -pab|hunter2"},
		"is not closed":      {`$ echo "hunter2`, "$ echo it's", "SHELL=shells/zsh\n$ echo 'a"},
		"syntax error":       {"$ ./a &&", "$ ./a hunter2(x)", "$ if ./a; then ./a", "$ ./a $(date", "$ ./a >", "$ ./a ;; ./a"},
		"background":         {"$ ./a &", "$ ./a >/dev/null 2>&1 & # c", "$ (./a &)", "$ ./a & ./a", "$ ./a &>/dev/null"},
		"within a word":      {"$ curl http://h/?a=1&key=hunter2"},
		"SHELL=/bin/bash":    {"$ source ./a", "$ [[ -n a ]]", "$ ./a <<<b", "$ sleep $((RANDOM)) $RANDOM", "$ ./a x.{b,c}", "$ time ./a", "$ [ a == b ]"},
		"command's input":    {"$ tee out%hello", "$ mail -s hi joe%Dear Joe,%bye", `$ ./a \%b %hunter2`},
		"typographic":        {"$ ./a “b c”", "$ ./a –force", "$ ./a\u00a0b", "A=“hunter2”"},
		"next line":          {`$ ./a b\`},
		"file named 1":       {"$ ./a 2>1"},
		"starts a comment":   {"$ ./a --channel #ops"},
		"stars":              {"$ ./a 0 3 * * * ./a"},
		"part of a schedule": {"$ 03:00 ./a", "$ at 3am ./a", "@weekly Monday ./a", "@hourly 15 ./a", "$ * * * * * ./a", "0 3 * * * Asia/Tokyo ./a", "0 3 * * * @daily ./a"},
		"CRON_TZ":            {"CRON_TIMEZONE=Asia/Tokyo", "cron_tz=Asia/Tokyo", "CORN_TZ=UTC", "CRONTZ=x", "TIMEZONE=UTC", "$ CRON_TZ=UTC ./a"},
		"did you mean":       {"shell=/bin/bash", "SHEL=/bin/sh", "PAHT=/usr/bin:/bin", "HOLDFAST_URL=redis://:hunter2@h", "HOLDFAST_ATTEMPTS=2"},
		"no effect":          {"RANDOM_DELAY=30", "MAILFROM=a"},
		"jobs' directory":    {"HOME=/"},
		"not expanded":       {"A=~/hunter2", "A=`date`"},
		"next variable":      {"A=1 B=hunter2"},
		"runs no command":    {"SHELL=shells/false"},
		"once every":         {"0 */36 * * * ./a", "0 0 */45 * * ./a", "0 0 1 */18 * ./a", "0 0 * * */14 ./a", "*/90 * * * * * * ./a", "1,5/90 * * * * ./a"},
		"means only 9":       {"0 9-17/10 * * * ./a"},
		"uneven":             {"*/45 * * * * ./a", "0 0 */30 * * ./a"},
		"only a comment": {
			"# holdfst: --attempts 2", "# hold-fast --name a", "# holdfast; --max-hold 1h --ttl 1m", "# holdfast cron: --attempts=2", "# --attempts 2",
			"# holdfast: atempts 2", "# holdfast: retries=3", "# holdfast attempts=2", "# holdfast: -- name a", "# holdfast：--name a", "$ ./a # holdfast --name a",
			"# holdfast: report --attempts 2", "# holdfast: our jobs", "# holdfast:", "#Holdfast : --", "## holdfast: # --name a", "# holdfast: @daily ./a",
			`# holdfast: "--name a"`, "$ ./a\n# holdfast: report", "$ ./a # holdfast: report --attempts 2", "$ ./a #holdfast: attempts 2",
		},
	} {
		for _, text := range texts {
			got := parse(crontabOf(text)).Problems
			if len(got) != 1 || !got[0].Warning || got[0].Line != strings.Count(text, "\n")+1 || !strings.Contains(got[0].Text, want) || strings.Contains(got[0].Text, "hunter2") {
				t.Errorf("%q has the problems %v, want a warning with %q", text, got, want)
			}
		}
	}
}

func TestOrdinaryLineGetsNoWarning(t *testing.T) {
	onTestMachine(t)
	for _, text := range []string{
		"$ ./a >>log 2>&1 # it's nightly", "$ cd app && ./b", "$ cd ~/app; ./b >/dev/null || exit 1", "$ cd $NOWHERE && ./no", "$ $NOWHERE/no", "$ 7z a b",
		"$ ./a & ./a & wait", "$ ./a 'b &' \"c's\" d\\&", "$ curl 'http://h/?a=1&b=2#c'", "$ for i in 1 2; do ./a $i; done", "$ case a in a) ./a;; esac",
		"$ date +%F", "$ ./a $(date +%Y-%m-%d) `date +%s` 50% '%b' \"%c\" ${A%b} $((3%2))", "$ curl -w %{http_code} http://h/a%20b", `$ tee out\%hello`, "$ ./a log-%Y%m%d",
		"$ test -x /no && /no", "$ [ -d no ] && cd no && ./a", "$ command -v no >/dev/null && no", "$ if [ -f no ]; then ./no; fi", "$ make && ./out >new/log",
		"$ . ./plain.sh; no", "$ PATH=/x no", "$ export PATH=/x; no", "$ f() { ./a; }; f", "$ echo a >new.sh; sh new.sh", "$ timeout -s KILL 5 ./a", "$ flock f -c ./a",
		"$ python3 -m no", "$ php plain.sh", "$ sh -c 'a; b'", "$ umask 077; : ; true", "$ ./a {} '{a,b}' * 中文 l’été", "$ ./a #nightly", `$ ./a \\`, "$ ((./a); ./a)",
		"SHELL=shells/bash\n$ [[ -n a ]] && source ./a &>log", "SHELL=shells/bash\nBASH_ENV=x\n$ no; ./no", "SHELL=shells/fish\n$ no (date) &", "SHELL=shells/zsh\n$ no *(.) ${(U)a}",
		"PATH=app\n$ b", "HOME=.", "MAILTO=\"\"", "CRON_TO=ops", "CRON_LOG=x", "SPELL=1", "PATHS=a:b", "OPTS=-e A=b", "HOLDFAST_AGENT=x", "TIMEZONE=UTC\n$ ./a $TIMEZONE",
		"*/7 */5 */2 */6 * ./a", "*/60 */24 * */12 * ./a", "0-59/30 9-17/4 * * */7 ./a", "5/10 */12 */15 * * ./a",
		"# Holdfast - the nightly jobs", "# holdfast cron --attempts 2 shop crontab", "# --- backups ---", "# --name is optional here", "# m h dom mon dow",
		"# holdfast runs these", "# Holdfast crontab", "# holdfast version 2", "# - name",
	} {
		if got := parse(crontabOf(text)).Problems; got != nil {
			t.Errorf("%q has the problems %v", text, got)
		}
	}
}

func TestFlagWithoutEffectGetsAWarningOnItsLine(t *testing.T) {
	onTestMachine(t)
	for flags, want := range map[string]string{
		"--name a\n--name b":              "--name is replaced on line 2",
		"--attempts 2 --attempts 3":       "--attempts is replaced on line 1",
		"--attempts 2\n--overlap":         "--attempts has no effect",
		"--overlap --ttl 1m":              "--ttl has no effect",
		"--on-lost warn\n--each":          "--on-lost has no effect",
		"--each --catch-up 1h":            "--catch-up has no effect",
		"--attempts 2\n--attempts=2":      "",
		"--overlap --catch-up 1h":         "",
		"--overlap --attempts 1":          "",
		"--each --catch-up 0":             "",
		"--each --ttl 9m --kill-grace 1m": "",
	} {
		got := parse("# holdfast: " + strings.ReplaceAll(flags, "\n", "\n# holdfast: ") + "\n@daily ./a").Problems
		if want == "" && got == nil {
			continue
		}
		if want == "" || len(got) != 1 || !got[0].Warning || got[0].Line != 1 || !strings.Contains(got[0].Text, want) {
			t.Errorf("%q has the problems %v, want %q", flags, got, want)
		}
	}
}

func TestMissingDefaultShellIsReportedOnce(t *testing.T) {
	onTestMachine(t)
	defaultShell = "/no/sh"
	f := parse("\n@daily ./a\n@hourly ./a")
	if len(f.Problems) != 1 || f.Problems[0].Line != 2 || !f.Valid() || f.Jobs[0].CheckProgram() == nil {
		t.Errorf("the problems are %v", f.Problems)
	}
}

func TestOnlyJobsThatCertainlyCannotStartAreRefused(t *testing.T) {
	onTestMachine(t)
	for text, refused := range map[string]bool{
		"$ ./no >log": true, "$ ./plain.sh": true, "$ ./crlf": true, "$ ./orphan": true, "SHELL=/no/sh\n$ ./a": true, "SHELL=shells/zsh\n$ /no": true,
		"$ ./a": false, "$ ./no || ./a": false, "$ ./no $(make)": false, "$ nosuch": false, "SHELL=shells/fish\n$ /no": false,
		"SHELL=shells/bash\nBASH_ENV=x\n$ ./no": false,
	} {
		if err := parse(crontabOf(text)).Jobs[0].CheckProgram(); (err != nil) != refused {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestColumnWithOwnUserIsDropped(t *testing.T) {
	onTestMachine(t)
	me, err := user.Current()
	if err != nil || !userName().MatchString(me.Username) {
		t.Skip("not applicable: this user has no ordinary name")
	}
	line, plain := "@daily "+me.Username+"\tcd app && ./b", parse("@daily cd app && ./b").Jobs[0]
	if f := parse(line); f.Problems != nil || f.Jobs[0].Command != plain.Command || f.Jobs[0].Name != plain.Name {
		t.Errorf("got %+v", f)
	}
	writeFile(t, "bin/"+me.Username, "", 0o755)
	if f := parse(line); !strings.HasPrefix(f.Jobs[0].Command, me.Username) {
		t.Errorf("a program with the user's name was dropped")
	}
}

func TestValueThatSpansLinesIsNotRepeated(t *testing.T) {
	onTestMachine(t)
	for _, text := range []string{"K=\"a\nhunter2\n12 hunter2\n@hunter2\nhunter2=\"", "K='a\nhunter2 b'", "K=\"a\nhunter2", "K=a\\\nhunter2\nhunter2=="} {
		f := parse("@daily ./a\n" + text + "\n@hourly ./a")
		if f.Valid() || len(f.Jobs) != 2 || strings.Contains(fmt.Sprint(f.Problems), "hunter2") {
			t.Errorf("%q has %d jobs and the problems %v", text, len(f.Jobs), f.Problems)
		}
	}
}

func TestProblemsAreLimitedAndErrorsComeFirst(t *testing.T) {
	onTestMachine(t)
	warnings := strings.Repeat("MAILTO=a\n", 100)
	for text, valid := range map[string]bool{warnings: true, warnings + "nonsense": false, strings.Repeat("a log\n", 1000): false} {
		if f := parse(text); len(f.Problems) != maxProblems+1 || f.Valid() != valid {
			t.Errorf("%.20q has %d problems, and its validity is %t", text, len(f.Problems), f.Valid())
		}
	}
}
