//go:build unix

package crontab

import (
	"os/user"
	"strings"
	"testing"
)

func TestUserThatIsAlsoAProgramGetsAWarningAndStaysTheProgram(t *testing.T) {
	onTestMachine(t)
	me, err := user.Current()
	if err != nil || !userName().MatchString(me.Username) {
		t.Skip("not applicable: this user has no ordinary name")
	}
	for _, name := range []string{me.Username, "nobody", "diff"} {
		writeFile(t, "bin/"+name, "", 0o755)
	}
	for rest, warns := range map[string]bool{
		"./a shop": true, "cd app && ./b": true, "curl h": true, "A=hunter2 ./a": true, "[ -x a ] && ./a": true, "/no/bin/dump": true,
		"--all": false, "shop": false, "./app": false, "./plain.sh": false, "diff": false, "": false, ">log": false,
	} {
		for _, name := range []string{me.Username, "nobody"} {
			command := strings.TrimSpace(name + " " + rest)
			f := parse("@daily " + command)
			warned := len(f.Problems) == 1 && strings.Contains(f.Problems[0].Text, "also a user")
			if warned != warns || !f.Valid() || f.Jobs[0].Command != command {
				t.Errorf("%q has the problems %v", command, f.Problems)
			}
		}
	}
}

func TestScriptOfAnInterpreterIsNoSignOfAUserColumn(t *testing.T) {
	onTestMachine(t)
	for _, name := range []string{"bin/node", "bin/npm", "cli.js", "backup.sh"} {
		writeFile(t, name, "", 0o755)
	}
	p := &parser{users: map[string]string{"node": "1000"}}
	for command, want := range map[string]bool{
		"node ./cli.js": false, "node cli.js": false, "node ./a": false, "node node_modules/.bin/knex": false, "curl ./a": false,
		"node node cli.js": true, "node bin/node cli.js": true, "node npm start": true, "node ./backup.sh": true, "node cd app": true,
	} {
		if got := p.resemblesUserColumn(new(Job), command); got != want {
			t.Errorf("%q: got %t", command, got)
		}
	}
}

func TestAdviceOnAnotherUsersJobKeepsThatUser(t *testing.T) {
	onTestMachine(t)
	writeFile(t, "bin/nobody", "", 0o755)
	for _, name := range []string{"www-data", "nobody", "nosuch"} {
		if u, err := user.Current(); err == nil && u.Username == name {
			continue
		}
		problems := parse("@daily " + name + " ./a").Problems
		if len(problems) != 1 || !strings.Contains(problems[0].Text, "start holdfast cron as that user") {
			t.Errorf("a job of %s has the problems %v", name, problems)
		}
	}
}
