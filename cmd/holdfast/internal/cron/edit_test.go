package cron

import (
	"errors"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron/roster"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

const (
	original = "* * * * * ./ok\n"
	edited   = "* * * * * ./ok 1ms\n"
)

// deploy starts a replica as the command does, and returns the verdict on its file.
func (f *fleet) deploy(text string) (*replica, <-chan error) {
	r, jobs := f.newReplica(), f.parse(text)
	verdict := r.Member.Admit(f.Context(), jobs)
	f.run(r, jobs)
	return r, verdict
}

func (f *fleet) mustDeploy(text string) *replica {
	f.Helper()
	r, verdict := f.deploy(text)
	f.must(<-verdict)
	synctest.Wait()
	return r
}

// tryReload reloads as the command does.
func (f *fleet) tryReload(r *replica, text string) error {
	err := <-r.Member.Admit(f.Context(), f.parse(text))
	if err == nil {
		f.reload(r, text)
	}
	return err
}

// remedies returns the two comments for each line of a refusal.
func (f *fleet) remedies(verdict error) (keep, fresh []string) {
	f.Helper()
	refusal, ok := errors.AsType[*roster.EditError](verdict)
	if !ok {
		f.Fatalf("the verdict is %v, want a refusal", verdict)
	}
	for _, e := range refusal.Edits {
		comments := regexp.MustCompile(`"(# holdfast: [^"]+)"`).FindAllStringSubmatch(e.String(), -1)
		keep, fresh = append(keep, comments[0][1]+"\n"), append(fresh, comments[1][1]+"\n")
	}
	return keep, fresh
}

// wantRuns checks the ticks that have run since its last call, once the given time has passed.
func (f *fleet) wantRuns(d time.Duration, want string) {
	f.Helper()
	synctest.Sleep(d)
	f.mu.Lock()
	defer f.mu.Unlock()
	if got := strings.Join(f.runs, " "); got != want {
		f.Errorf("by %v, the ticks %q ran, want %q; the log is %q", f.Now().UTC(), got, want, f.log)
	}
	f.runs = nil
}

func TestEditedLineNeedsItsOldNameBesideALiveReplica(t *testing.T) {
	inStep(t, func(f *fleet) {
		time.Sleep(20 * time.Second) // A tick comes before the next sign of life.
		f.mustDeploy(original)
		r, verdict := f.deploy(edited)
		f.wantRuns(40*time.Second, "12:01Z")
		keep, _ := f.remedies(<-verdict)
		r.stop()
		f.mustDeploy(keep[0] + edited)
		f.wantRuns(2*time.Minute, "12:02Z 12:03Z")
	})
}

func TestRefusedReloadKeepsTheOldJobs(t *testing.T) {
	inStep(t, func(f *fleet) {
		first, second := f.mustDeploy(original), f.mustDeploy(original)
		end := time.Now().Add(time.Minute)
		verdicts := []<-chan error{first.Member.Admit(f.Context(), f.parse(edited)), second.Member.Admit(f.Context(), f.parse(edited))}
		keep, _ := f.remedies(<-verdicts[0])
		f.remedies(<-verdicts[1])
		f.wantRuns(time.Until(end), "12:01Z")
		f.must(f.tryReload(first, keep[0]+edited))
		f.wantRuns(time.Minute, "12:02Z")
	})
}

func TestReloadNeedsNoRightToListToRefuseAnEdit(t *testing.T) {
	inStep(t, func(f *fleet) {
		r, _ := f.mustDeploy(original), f.mustDeploy(original)
		r.net.Plan(func(call drivertest.Call) drivertest.Fault {
			return drivertest.Fault{LoseRequest: call.Name == "", Err: driver.ErrRefused}
		})
		f.remedies(f.tryReload(r, edited))
	})
}

func TestFilesThatAreNotInDoubt(t *testing.T) {
	for name, text := range map[string]string{
		"the same":            original,
		"a line more":         original + edited,
		"another program":     "@yearly ./flaky\n",
		"other flags":         "# holdfast: --attempts 2\n" + original,
		"a job with a name":   "# holdfast: --name new\n" + edited,
		"a job on each host":  "# holdfast: --each\n" + edited,
		"no jobs with a tick": "@reboot ./ok\n",
	} {
		t.Run(name, func(t *testing.T) {
			inStep(t, func(f *fleet) {
				r, _ := f.mustDeploy(original), f.mustDeploy(original)
				before := time.Now()
				f.mustDeploy(text).stop()
				if f.must(f.tryReload(r, text)); time.Since(before) > 0 {
					t.Errorf("the file has waited for %v", time.Since(before))
				}
			})
		})
	}
}

func TestDeploymentOfANewJobCanBeRolledBack(t *testing.T) {
	inStep(t, func(f *fleet) {
		old := f.mustDeploy(original)
		r, verdict := f.deploy(edited)
		keep, fresh := f.remedies(<-verdict)
		r.stop()
		for _, text := range []string{fresh[0] + edited, original, keep[0] + edited, original} {
			next := f.mustDeploy(text)
			old.stop()
			old = next
		}
	})
}

func TestLoneReplicaLoadsAnyFile(t *testing.T) {
	for name, change := range map[string]func(f *fleet, r *replica){
		"in a reload":  func(f *fleet, r *replica) { f.must(f.tryReload(r, edited)) },
		"after a stop": func(f *fleet, r *replica) { r.stop(); f.mustDeploy(edited) },
		"after a kill": func(f *fleet, r *replica) { f.kill(r); f.mustDeploy(edited) },
		"in a reload after a kill": func(f *fleet, r *replica) {
			f.kill(r)
			f.must(f.tryReload(f.mustDeploy(original), edited))
		},
	} {
		t.Run(name, func(t *testing.T) {
			inStep(t, func(f *fleet) {
				end := time.Now().Add(2 * time.Minute)
				change(f, f.mustDeploy(original))
				f.wantRuns(time.Until(end), "12:01Z 12:02Z")
			})
		})
	}
}

func TestOnlyTheDoubtedJobWaitsForTheVerdict(t *testing.T) {
	inStep(t, func(f *fleet) {
		const other = "* * * * * ./flaky\n"
		f.kill(f.mustDeploy(original))
		f.deploy(other + edited)
		f.wantRuns(40*time.Second, "12:01Z")
		f.wantRuns(15*time.Second, "12:01Z")
	})
}

func TestHeldTickDoesNotRunAgainAfterTheOldReplicaHasStopped(t *testing.T) {
	inStep(t, func(f *fleet) {
		time.Sleep(20 * time.Second)
		old := f.mustDeploy(original)
		_, verdict := f.deploy(edited)
		f.wantRuns(20*time.Second, "12:01Z")
		old.stop()
		f.must(<-verdict)
		f.wantRuns(time.Minute, "12:02Z")
	})
}

func TestEditIsRefusedAfterAnOutageAtTheStart(t *testing.T) {
	inStep(t, func(f *fleet) {
		old := f.mustDeploy(original)
		old.net.Partition(driver.ErrUnavailable)
		f.startsCutOff = true
		r, verdict := f.deploy(edited)
		time.Sleep(5 * time.Minute) // The old replica's entry no longer looks live.
		r.net.Heal()
		time.Sleep(5 * time.Second)
		old.net.Heal()
		f.remedies(<-verdict)
		f.wantRuns(15*time.Second, "12:05Z")
	})
}

func TestOutageDelaysOnlyADoubtfulReload(t *testing.T) {
	inStep(t, func(f *fleet) {
		r, _ := f.mustDeploy(original), f.mustDeploy(original)
		r.net.Partition(driver.ErrUnavailable)
		f.must(f.tryReload(r, original+"@yearly ./flaky\n"))
		verdict := r.Member.Admit(f.Context(), f.parse(edited))
		time.Sleep(time.Minute)
		r.net.Heal()
		f.remedies(<-verdict)
	})
}

func TestReloadDuringAnOutageAtTheStartIsCheckedToo(t *testing.T) {
	inStep(t, func(f *fleet) {
		f.mustDeploy(original)
		f.startsCutOff = true
		r, verdict := f.deploy(original)
		f.must(f.tryReload(r, edited))
		r.net.Heal()
		f.remedies(<-verdict)
	})
}

func TestOneOfTwoReplicasThatStartTogetherIsRefused(t *testing.T) {
	inStep(t, func(f *fleet) {
		verdicts := make(chan error)
		for _, text := range []string{original, edited} {
			r, jobs := f.newReplica(), f.parse(text)
			r.net.Plan(func(drivertest.Call) drivertest.Fault { return drivertest.Fault{Before: 100 * time.Millisecond} })
			go func() {
				verdict := r.Member.Admit(f.Context(), jobs)
				go r.Run(f.Context(), jobs, nil)
				verdicts <- <-verdict
			}()
		}
		f.must(<-verdicts)
		f.remedies(<-verdicts)
		f.wantRuns(time.Minute, "12:01Z")
	})
}

func TestEachEditedLineGetsItsOwnOldName(t *testing.T) {
	inStep(t, func(f *fleet) {
		const before, first, second = "1 * * * * ./ok\n2 * * * * ./ok\n", "2 * * * * ./ok 1ms\n", "1 * * * * ./ok 1ms\n"
		f.mustDeploy(before)
		_, verdict := f.deploy(first + second)
		keep, _ := f.remedies(<-verdict)
		was, is := f.parse(before), f.parse(keep[0]+first+keep[1]+second)
		if is[0].Name != was[1].Name || is[1].Name != was[0].Name {
			t.Errorf("the comments are %q", keep)
		}
	})
}

func TestManualRunIsRefusedOnlyForTheEditedLine(t *testing.T) {
	inStep(t, func(f *fleet) {
		const other = "@yearly ./flaky\n"
		r, file := f.mustDeploy(original+other), f.parse(edited+other)
		f.must(f.newReplica().Member.CheckManual(f.Context(), file, file[1]))
		f.remedies(f.newReplica().Member.CheckManual(f.Context(), file, file[0]))
		r.stop()
		f.must(f.newReplica().Member.CheckManual(f.Context(), file, file[0]))
	})
}

func TestAddingOrRemovingAWrapperIsAnEdit(t *testing.T) {
	const wrapped = "* * * * * timeout 1s ./ok\n"
	for before, after := range map[string]string{original: wrapped, wrapped: original} {
		inStep(t, func(f *fleet) {
			f.mustDeploy(before)
			f.remedies(f.tryReload(f.mustDeploy(before), after))
		})
	}
	inStep(t, func(f *fleet) {
		f.mustDeploy(original)
		f.must(f.tryReload(f.mustDeploy(original), "@daily timeout 1s ./other\n"))
	})
}
