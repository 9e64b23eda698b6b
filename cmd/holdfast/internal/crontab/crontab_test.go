package crontab

import (
	"cmp"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	_ "time/tzdata"
)

func parse(text string) *File { return Parse(text, Config{Group: "g", Store: "sqlite:"}) }

// inDirectoryWith changes to a new directory with the given scripts.
func inDirectoryWith(t *testing.T, scripts ...string) {
	t.Chdir(t.TempDir())
	for _, name := range scripts {
		writeFile(t, name, "#!/bin/sh\n", 0o755)
	}
}

func writeFile(t *testing.T, name, text string, mode os.FileMode) {
	t.Helper()
	if err := cmp.Or(os.MkdirAll(filepath.Dir(name), 0o755), os.WriteFile(name, []byte(text), mode)); err != nil {
		t.Fatal(err)
	}
}

func TestSavedFormsMeanTheSame(t *testing.T) {
	inDirectoryWith(t, "sync.sh", "report.sh")
	const plain = `CRON_TZ=Europe/Berlin
A=b c
*/5 * * * * ./sync.sh +\%F%T
# holdfast: --name report --attempts 2 --max-hold 30m
0 0 3 * * FRI#3 * ./report.sh
`
	const want = `g/sync.sh-b48ddeb7d4|CRON_TZ=Europe/Berlin */5 * * * *|./sync.sh +%F%T|b c|[]
g/report|CRON_TZ=Europe/Berlin 0 0 3 * * FRI#3|./report.sh|b c|[--attempts=2 --max-hold=30m]
`
	for _, text := range []string{
		plain, "\ufeff" + plain, strings.TrimSpace(plain),
		strings.ReplaceAll(plain, "\n", " \r\n"), strings.ReplaceAll(plain, "\n", "\n\n\t# holdfast runs our jobs\n  "),
		strings.ReplaceAll(plain, "* ", "*\t "), strings.ReplaceAll(plain, "* ", "*\u00a0"),
		strings.ReplaceAll(plain, "A=b c", `A = "b c"`), strings.ReplaceAll(plain, "name report ", "name='report'\n#holdfast "),
		"\xff\xfe" + strings.Join(strings.Split(plain, ""), "\x00") + "\x00",
		strings.ReplaceAll(plain, "\n", "\n# 5 caf\xe9s\n# café\n"),
	} {
		f, got := parse(text), ""
		for _, j := range f.Jobs {
			got += fmt.Sprintf("%s|%s|%s|%s|%s\n", j.Name, j.Schedule, j.Command, j.Getenv("A"), j.Args(runFlags...))
		}
		if got != want || f.Problems != nil {
			t.Errorf("%q has the problems %v and the jobs\n%s", text, f.Problems, got)
		}
	}
}

func TestEveryProblemHasItsLine(t *testing.T) {
	inDirectoryWith(t, "a")
	lines := []Problem{}
	var text string
	for i, c := range [][3]string{
		{"MAILTO=ops", "warning", "no effect"},
		{"TZ=Asia/Tokyo", "warning", "CRON_TZ"},
		{"PATH=$PATH:/bin", "warning", "not expanded"},
		{`A="hunter2`, "error", "quote"},
		{"CRON_TZ=Mars", "error", "unknown time zone"},
		{"CRON_TZ=UTC 0 3 * * * ./a", "error", "a line of its own"},
		{"HOLDFAST_STORE=redis://:hunter2@other", "error", "differs"},
		{"0 3 * * * * ./a", "error", `"0 3 * * *" if the last is the year, or "0 3 * * * * *"`},
		{"0 3 * * ? * ./a", "error", "EventBridge"},
		{"0 3 * * ? 5 ./a", "error", "ambiguous"},
		{"0 0 3 * * * 2030 ./a", "error", "year"},
		{"0 3 * mysql -phunter2", "error", `field 4 is "mysql"`},
		{"61 3 * * * ./a", "error", "minute"},
		{"0 3 15W * * ./a", "error", "nearest weekday"},
		{"@reboot", "error", "no command"},
		{"@reboot www-data ./a", "error", "is a user"},
		{"# holdfast: --attempts 2", "warning", "no effect on a line with @reboot"},
		{"@reboot ./a"},
		{"@every 5m ./a", "error", "no fixed times"},
		{"@daily", "error", "no command"},
		{"@daily --each ./a", "error", "on the line before"},
		{"@daily www-data ./a", "error", "is a user"},
		{"@daily ./a # holdfast: --attempts 2", "error", "a line of its own"},
		{"@daily " + strings.Repeat("a", maxLineBytes), "error", "bytes"},
		{"# holdfast: --attempts 0", "error", "--attempts"},
		{"# holdfast: --name --attempts 2", "error", "needs a value"},
		{"# holdfast: --wait 1m", "error", "a job can have"},
		{"# holdfast: –attempts 2", "error", "not a flag"},
		{"#0 3 * * * ./a", "warning", "commented out"},
		{"0 3 */2 * 1 ./a", "warning", "must match both"},
		{"*/90 * * * * ./a", "warning", "every hour"},
		{"0 3 * * 1 - 5 ./a", "error", "spaces within a field"},
		{"0 3 * * MON, WED ./a", "error", "after its comma"},
		{"SHELL=/bin/sh -l", "error", "arguments"},
		{"## holdfast: max-hold 30m", "error", "not a flag"},
		{"# Holdfast attempts each job once"},
		{"@daily ./a"},
		{"@daily   ./a", "error", "already has the job"},
		{"B=1", "warning", "only to the jobs after"},
		{"# holdfast: --name last", "error", "no job follows"},
	} {
		if text += c[0] + "\n"; c[1] != "" {
			lines = append(lines, Problem{i + 1, c[2], c[1] == "warning"})
		}
	}
	got := parse(text).Problems
	if !slices.EqualFunc(got, lines, func(got, want Problem) bool {
		return got.Line == want.Line && got.Warning == want.Warning && strings.Contains(got.Text, want.Text) && !strings.Contains(got.Text, "hunter2")
	}) {
		t.Errorf("got  %v\nwant %v", got, lines)
	}
}

func TestRebootLinesAreKeptApartFromTheJobs(t *testing.T) {
	f := parse("A=1\n# holdfast: --name warm --keep-output\n@reboot true\n@daily true\n@REBOOT false\n")
	if len(f.Problems) > 0 || len(f.Jobs) != 1 || len(f.Reboot) != 2 {
		t.Fatalf("the file is %+v", f)
	}
	if warm := f.Reboot[0]; path.Base(warm.Name) != "warm" || !warm.KeepOutput || !warm.Unlocked() || warm.Getenv("A") != "1" {
		t.Errorf("the first line is %+v", warm)
	}
}

func TestFlagsBeforeADisabledRebootLineStayWithTheNextJob(t *testing.T) {
	f := parse("# holdfast: --name a\n# @reboot true\n@daily true\n")
	if !f.Valid() || len(f.Problems) != 1 || path.Base(f.Jobs[0].Name) != "a" {
		t.Errorf("the job is %+v, with the problems %v", f.Jobs[0], f.Problems)
	}
}

// These names are in users' stores, so they must never change.
func TestDefaultNamesAreStableAndHideSecrets(t *testing.T) {
	for command, want := range map[string]string{
		"cd /app && PGPASSWORD='a SECRET' bin/dump >out":                            "dump-6566f6a90d",
		"psql postgres://app:SECRET@db/x":                                           "psql-8da712fefa",
		"mysqldump -pSECRET --password SECRET":                                      "mysqldump-f82d8c816b",
		"curl -u a:SECRET -H 'Authorization: Bearer SECRET' http://x/?token=SECRET": "curl-f9018fe179",
		"redis-cli -h h -a SECRET save; mongodump -p SECRET":                        "redis-cli-ce98c9b0da",
		"(./a; ./b)": "sh-888f637284",
	} {
		for _, secret := range []string{"one", "two"} {
			if got := defaultName("", []string{"@daily"}, strings.ReplaceAll(command, "SECRET", secret)); got != want {
				t.Errorf("%s has the name %s, want %s", command, got, want)
			}
		}
	}
}

func TestNumberOfJobsIsLimited(t *testing.T) {
	var b strings.Builder
	for i := range maxJobs {
		fmt.Fprintln(&b, "@daily ./a", i)
	}
	if !parse(b.String()).Valid() || parse(b.String()+"@daily ./b").Valid() {
		t.Errorf("the limit is not %d jobs", maxJobs)
	}
}
