//go:build unix

package commands

import (
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

func TestRecipeOutlastsTokensThatExpire(t *testing.T) {
	t.Parallel()
	p, server := openPage(t, "stores/urls.md"), redistest.Start(t, redistest.Spec{})
	p.replace("rediss://app@redis.example", "redis://app@"+server.Addr())
	p.replace("sleep 300", "sleep 0.2")
	p.program("./new-token", "cat issued")
	p.program("./backup.sh", "true")
	issue := func(token string) {
		server.Do("ACL", "SETUSER", "app", "on", "resetpass", ">"+token, "~*", "&*", "+@all")
		p.sh("echo " + token + " >issuing; mv issuing issued")
	}
	issue("first")
	p.run()
	refresher := p.sh("printf $!")
	// The recipe has replaced the shell's own trap, which must stay.
	p.sh(`eval "set -- $(trap -p EXIT)"; onExit=$3; trap 'kill -KILL -$$' EXIT`)

	p.file("crontab", "* * * * * * * cat token >>runs")
	pid := p.sh("holdfast cron shop crontab >cron.log 2>&1 & printf $!")
	p.await("grep -q first runs")
	issue("second")
	server.Do("CLIENT", "KILL", "USER", "app")
	p.await("grep -q second token")
	p.sh("rm issued runs") // Each further refresh fails.
	p.await("test -e token.new -a -e runs")
	p.sh("kill " + pid + "; wait " + pid)
	p.sh("holdfast run backup -- ./backup.sh")
	p.sh(`eval "$onExit"`)
	p.await("! kill -0 " + refresher)
}
