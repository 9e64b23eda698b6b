//go:build soak && linux

package clients

import (
	"flag"
	"fmt"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

var commit = flag.String("commit", "", "take the clients of TestPlannedFailoversCostNoLock from this `commit`, such as a release's")

var holderProgram = servertest.Once(func(tb testing.TB) string { return servertest.Build(tb, "test/clients/holder") })

// This test is not parallel, because the promise needs replicas that keep up.
func TestPlannedFailoversCostNoLock(t *testing.T) {
	// A group needs over 20 s to settle after a failover, so several run side by side.
	const groups = 4
	stores.SkipUnlessSelected(t, "redis")
	testutil.NeedCommand(t, "python3")
	testutil.NeedCommand(t, "npm")
	tree, bin, program := buildClients(t)
	var running sync.WaitGroup
	defer running.Wait()
	for i := range groups {
		running.Go(func() {
			t.Run(fmt.Sprint("group", i), func(t *testing.T) {
				g := redistest.StartGroup(t, redistest.Spec{Defaults: true})
				s := siteAt(t, g.URL(), tree, bin)
				holders := []holder{
					s.startHolder("Go 1", program+" url"),
					s.startHolder("Python", "python3 "+root+"/test/clients/testdata/holder.py"),
					s.runHolder(program + " job"),
					s.startHolder("Go 2", program+" url"),
					s.startHolder("Node", "node "+root+"/test/clients/testdata/holder.cjs"),
				}
				for round := range testutil.Rounds(t, 1, 5) {
					leader := g.Sentinels[(i+round)%len(g.Sentinels)]
					v := failOverUnderLoad(t, g, holders, func(*redistest.Server) bool {
						leader.Do("SENTINEL", "FAILOVER", redistest.GroupName)
						return true
					})
					v.forbid(t, overlap, lostLease, strandedLock, failedCall, idleHolder)
				}
			})
		})
	}
}

// buildClients returns the source tree, the command's directory and the holder of the version under test.
func buildClients(t *testing.T) (tree, bin, program string) {
	if *commit == "" {
		return root, binDir(t), holderProgram(t)
	}
	tree = t.TempDir()
	bin = filepath.Join(tree, "bin")
	cmd := exec.Command("sh", "-ec", `git archive -o "$1/source.tar" "$0"; tar -xf "$1/source.tar" -C "$1"
		cp -R test/clients/holder "$1/test/clients"
		go -C "$1" build -buildvcs=false -o bin/ ./cmd/holdfast ./test/clients/holder`, *commit, tree)
	cmd.Dir = root
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("build %s: %v\n%s", *commit, err, out)
	}
	return tree, bin, filepath.Join(bin, "holder")
}
