//go:build soak && unix

package commands

import "testing"

func TestOtherReplicaRepeatsTheKilledRunOfTheGuide(t *testing.T) {
	t.Parallel()
	p := openJobsGuide(t, true)
	p.tools("pgrep")
	p.run()
	p.wantOutput("cat a.log b.log | grep -c 'attempt 2 succeeded'", "1\n")
	p.wantOutput("holdfast jobs --quiet", "")
}
