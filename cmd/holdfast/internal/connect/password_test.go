package connect

import (
	"slices"
	"strings"
	"testing"
)

func TestChildGetsTheStoreInItsEnvironment(t *testing.T) {
	const url = "redis://:hunter2@127.0.0.1"
	for _, line := range []string{"cron --store " + url + " shop file", "cron --store sqlite: shop file --store=" + url} {
		args, env := MoveStoreToEnv(strings.Fields(line))
		if last := env[len(env)-1]; !slices.Equal(args, []string{"cron", "shop", "file"}) || last != "HOLDFAST_STORE="+url {
			t.Errorf("%s: got the arguments %q and the variable %s", line, args, last)
		}
	}
}
