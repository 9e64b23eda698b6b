//go:build soak && unix

package commands

import (
	"fmt"
	"testing"
)

// Four machines run the job without a break, and are deployed one at a time.
func TestFleetChangesStoreWithoutTwoHolders(t *testing.T) {
	t.Parallel()
	const machines = 4
	p, steps := runChangeStoreGuide(t)
	p.program("./backup.sh", `mkdir working || exit; sleep 0.05; rm -r working`)
	deploy := func(machine, step int) {
		p.file("next", fmt.Sprintf("%s || touch failed\ntouch done-%d-%d\n", steps[step], machine, step))
		p.sh(fmt.Sprintf("mv next job-%d", machine))
	}
	for m := range machines {
		deploy(m, 0)
		p.sh(fmt.Sprintf("(until [ -e stop ]; do . ./job-%d; done) >>fleet.log 2>&1 &", m))
	}
	for step := 1; step < len(steps); step++ {
		for m := range machines {
			deploy(m, step)
			p.await(fmt.Sprintf("[ -e done-%d-%d ]", m, step))
		}
	}
	p.wantOutput("touch stop; wait; cat fleet.log; [ ! -e failed ]", "")
}
