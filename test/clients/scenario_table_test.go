//go:build unix

package clients

import "slices"

var scenarios = slices.Concat(mutexScenarios, lossScenarios, kindScenarios, runScenarios, handleScenarios, exitScenarios)

var deadlockIsNotHeld = []difference{{"python node", "held deadlock", "deadlock", "a handler of HeldError would take the mistake for a busy lock"}}

var mutexScenarios = []scenario{
	{name: "a try fails until the holder has ended", steps: `
		a1 lock $k         => granted $first
		b1 lock $k wait=0  => held
		a2 lock $k wait=0  => held
		a1 check           => valid
		a1 end             => ok
		b2 lock $k         => granted $second
		sh test $first -lt $second`},
	{name: "a waiter enters after the holder", steps: `
		a1 lock $k fair              => granted $first
		b1 lock $k fair
		until holdfast ls --json $k  => "waiters":1
		a1 end                       => ok
		b1                           => granted $second
		sh test $first -lt $second`},
	{name: "work that fails releases its lock", steps: `
		a1 lock $k         => granted
		a1 fail            => WorkError
		b1 lock $k wait=0  => granted`},
	{
		name: "a block cannot wait for its own lock", steps: `
		a1 lock $k  => granted
		a1 again    => held deadlock
		a1 check    => valid`,
		differences: deadlockIsNotHeld,
	},
	{name: "a block cannot try its own lock", steps: `
		a1 lock $k wait=0  => granted
		a1 again           => held deadlock`},
	{name: "several names are taken all or none", steps: `
		b1 lock $m            => granted
		a1 lock $m,$k wait=0  => held
		b2 lock $k            => granted
		b1 end                => ok
		b2 end                => ok
		a2 lock $m,$k         => granted
		b3 lock $k wait=0     => held
		b4 lock $m wait=0     => held
		a2 end                => ok
		b5 lock $k,$m         => granted`},
	{name: "a wait ends and leaves nothing", needs: realTime, steps: `
		a1 lock $k          => granted
		b1 lock $k wait=2   => held
		a1 end              => ok
		a2 lock $k wait=20  => granted`},
	{name: "fair callers enter in order", needs: realTime, steps: `
		go1 lock $k fair             => granted
		b1 lock $k fair
		until holdfast ls --json $k  => "waiters":1
		a1 lock $k fair
		until holdfast ls --json $k  => "waiters":2
		go1 end                      => ok
		b1                           => granted
		b1 end                       => ok
		a1                           => granted`},
	{name: "a lease is renewed", needs: realTime, steps: `
		a1 lock $k ttl=6   => granted
		b1 lock $k wait=9  => held
		a1 check           => valid
		a1 end             => ok`},
	{
		name: "waiters behind their own process are listed", needs: realTime, steps: `
		a1 lock $k                   => granted
		a2 lock $k
		a3 lock $k
		until holdfast ls --json $k  => "waiters":2`,
		differences: []difference{{"go", `"waiters":2`, `"waiters":0`, "goroutines wait for their own client's lease without a request to the store"}},
	},
}

const stillHeld = "ErrLost is only for a lock that another owner may have had, while LostError is for any end"

var (
	maxHoldIsNoLoss = []difference{{"go", "lost max_hold", "max_hold", stillHeld}}
	// Some stores tell the holder who has removed its lock.
	removalMayRevoke = []difference{{"go", "=> lost", "=> lost|revoked", stillHeld}}
)

var lossScenarios = []scenario{
	{
		name: "a revoked lease ends and keeps its lock until the work has", needs: realTime, steps: `
		a1 lock $k ttl=15  => granted
		sh holdfast unlock --yes $k
		a1 await           => lost revoked
		b1 lock $k wait=0  => held
		a1 end             => lost revoked
		b2 lock $k wait=5  => granted`,
		differences: []difference{{"go", "lost revoked", "revoked", stillHeld}},
	},
	{
		name: "a holder learns that its lock is gone and spares the next", needs: realTime, steps: `
		a1 lock $k ttl=6   => granted $first
		sh holdfast unlock --yes --now $k
		b1 lock $k         => granted $second
		a1 await           => lost
		a1 end             => lost
		a2 lock $k wait=0  => held
		b1 end             => ok
		sh test $first -lt $second`,
		differences: removalMayRevoke,
	},
	{
		name: "max_hold ends a lease", needs: realTime, steps: `
		a1 lock $k max_hold=5  => granted
		a1 await               => lost max_hold
		a1 end                 => lost max_hold
		b1 lock $k wait=10     => granted`,
		differences: maxHoldIsNoLoss,
	},
	{name: "a paused holder finds its lease lost", needs: realTime | ownActor, steps: `
		a1 lock $k ttl=6  => granted
		sh kill -STOP $pid_a
		b1 lock $k        => granted
		sh kill -CONT $pid_a
		a1 check          => lost
		a1 end            => lost
		b1 end            => ok`},
	{name: "a killed holder blocks nobody for ever", needs: realTime | ownActor, steps: `
		a1 lock $k ttl=6  => granted
		sh kill -KILL $pid_a
		b1 lock $k        => granted`},
	{
		name: "the loss of one name ends a lease on several", needs: realTime, steps: `
		a1 lock $k,$m ttl=6  => granted
		sh holdfast unlock --yes --now $m
		a1 await             => lost
		b1 lock $k wait=0    => held
		a1 end               => lost
		b2 lock $k wait=5    => granted`,
		differences: removalMayRevoke,
	},
	{name: "a call that loses one name while it waits for the next starts again", needs: realTime | ownActor, steps: `
		b1 lock $m fair              => granted
		a1 lock $k,$m fair ttl=6
		until holdfast ls --json $m  => "waiters":1
		sh kill -STOP $pid_a
		b2 lock $k                   => granted $other
		b2 end                       => ok
		sh kill -CONT $pid_a
		b1 end                       => ok
		a1                           => granted $token
		b3 lock $k wait=0            => held
		a1 end                       => ok
		sh test $other -lt $token`},
	{name: "a call whose name is revoked while it waits for the next fails", needs: realTime, steps: `
		b1 lock $m fair              => granted
		a1 lock $k,$m fair ttl=6
		until holdfast ls --json $m  => "waiters":1
		sh holdfast unlock --yes $k
		a1                           => revoked
		b2 lock $k wait=10           => granted`},
}

var kindScenarios = []scenario{
	{name: "readers share a lock and exclude a writer", steps: `
		a1 read $k          => granted
		b1 read $k wait=0   => granted
		b2 write $k wait=0  => held
		a1 end              => ok
		b1 end              => ok
		b3 write $k         => granted
		a2 read $k wait=0   => held
		a3 write $k wait=0  => held`},
	{name: "a waiting writer holds back new readers", steps: `
		a1 read $k                   => granted
		b1 write $k
		until holdfast ls --json $k  => "waiters":1
		a2 read $k wait=0            => held
		a1 end                       => ok
		b1                           => granted`},
	{
		name: "a reader asks for its read lock again", steps: `
		a1 read $k  => granted
		a1 again    => ok
		a1 end      => ok`,
		differences: []difference{{"python node", "again    => ok", "again => deadlock", "the agent cannot share a hold, and a second one could wait behind a writer"}},
	},
	{name: "a semaphore grants no more than its limit", steps: `
		a1 permit $k limit=3 permits=2         => granted
		b1 permit $k limit=3 permits=2 wait=0  => held
		b2 permit $k limit=3                   => granted
		b3 permit $k limit=3 wait=0            => held
		b4 permit $k limit=4 wait=0            => kind
		a1 end                                 => ok
		b5 permit $k limit=3 permits=2         => granted`},
	{name: "a block gets another permit if it leaves enough", steps: `
		a1 permit $k limit=2  => granted
		a1 again              => ok
		a1 end                => ok`},
	{
		name: "a block cannot wait for its own permits", steps: `
		a1 permit $k limit=3 permits=2  => granted
		a1 again                        => held deadlock
		a1 check                        => valid`,
		differences: deadlockIsNotHeld,
	},
	{name: "holders that wait for each other's permits are a deadlock", needs: realTime | ownActor, steps: `
		a1 permit $k limit=2 ttl=10  => granted
		b1 permit $k limit=2         => granted
		a1 again
		b1 again
		until holdfast ls --json $k  => "deadlock":
		sh kill -KILL $pid_a
		b1                           => ok
		b1 end                       => ok`},
	{name: "one candidate leads and the next follows", steps: `
		b1 leader $k                  => nobody
		a1 elect $k value=one         => granted $first
		b2 leader $k                  => leader one $first
		b3 elect $k value=two wait=0  => held
		b4 elect $k value=two
		a1 end                        => ok
		b4                            => granted $second
		a2 leader $k                  => leader two $second
		sh test $first -lt $second`},
}

var runScenarios = []scenario{
	{name: "a tick succeeds once", steps: `
		a1 tick $k schedule=@yearly attempts=2  => granted _ 1
		b1 tick $k schedule=@yearly attempts=2
		a1 end                                  => ok
		b1                                      => not_due
		a2 tick $k schedule=@yearly attempts=2  => not_due
		sh holdfast jobs --json $k              => "outcome":"succeeded"`},
	{name: "a tick that fails is recorded and uses up its attempts", steps: `
		a1 tick $k schedule=@yearly attempts=2  => granted _ 1
		a1 fail                                 => WorkError
		sh holdfast show --json $k || true      => "outcome":"failed" WorkError"
		b1 tick $k schedule=@yearly attempts=2  => granted _ 2
		b1 fail                                 => WorkError
		a2 tick $k schedule=@yearly attempts=2  => exhausted`},
	{name: "a tick has one attempt by default", steps: `
		a1 tick $k schedule=@yearly  => granted _ 1
		a1 fail                      => WorkError
		b1 tick $k schedule=@yearly  => exhausted`},
	{name: "an interrupted tick is repeated", steps: `
		a1 tick $k schedule=@yearly attempts=2  => granted _ 1
		a1 interrupt                            => ok
		sh holdfast show --json $k || true      => "outcome":"interrupted"
		b1 tick $k schedule=@yearly attempts=2  => granted _ 2`},
	{
		name: "a tick whose lease has ended is no success", needs: realTime, steps: `
		a1 tick $k schedule=@yearly attempts=2 max_hold=5  => granted _ 1
		a1 await                                           => lost max_hold
		a1 end                                             => lost max_hold
		b1 tick $k schedule=@yearly attempts=2             => granted _ 2`,
		differences: maxHoldIsNoLoss,
	},
	{name: "a killed tick is taken over", needs: realTime | ownActor, steps: `
		a1 tick $k schedule=@yearly attempts=2 ttl=6  => granted _ 1
		b1 tick $k schedule=@yearly attempts=2 ttl=6
		sh kill -KILL $pid_a
		b1                                            => granted _ 2`},
	{
		name: "a step beyond its field warns", steps: `
		a1 tick $k schedule=*/90_*_*_*_*  => granted
		until cat $log_a                  => */90`,
		differences: []difference{{"go", "until cat $log_a                  => */90", "sh test ! -s $log_a", "the library writes no log; cronlock and gocronlock warn"}},
	},
	{name: "a period has one run", steps: `
		a1 once $k every=3600       => granted _ 1
		a1 end                      => ok
		b1 once $k every=3600       => not_due
		sh holdfast jobs --json $k  => "outcome":"succeeded" "period":3600`},
	{name: "a failed run uses up its period", steps: `
		a1 once $k every=3600               => granted _ 1
		a1 fail                             => WorkError
		b1 once $k every=3600               => not_due
		sh holdfast show --json $k || true  => "outcome":"failed" WorkError"`},
	{name: "a period with attempts is tried until they are used up", steps: `
		a1 once $k every=3600 attempts=2  => granted _ 1
		b1 once $k every=3600 attempts=2
		a1 fail                           => WorkError
		b1                                => granted _ 2
		b1 fail                           => WorkError
		a2 once $k every=3600 attempts=2  => exhausted`},
	{name: "the next period has another run", needs: realTime, steps: `
		a1 once $k every=2  => granted _ 1
		a1 end              => ok
		sh sleep 7
		b1 once $k every=2  => granted _ 1`},
}

var handleScenarios = []scenario{
	{name: "a detached lock stays held until its adopter ends", needs: handles, steps: `
		a1 lock $k         => granted $token
		a1 detach          => detached $handle
		a1 end             => ok
		a2 lock $k wait=0  => held
		b1 adopt $handle   => granted $token
		a3 adopt $handle   => lost
		a4 lock $k wait=0  => held
		b1 end             => ok
		a5 lock $k wait=0  => granted
		sh ! grep -F $handle $log_a $log_b`},
	{
		name: "a lease ends when it is detached", needs: handles, steps: `
		a1 lock $k        => granted
		a1 detach         => detached $handle
		a1 check          => not_held
		a1 fail           => WorkError
		b1 adopt $handle  => granted`,
		differences: []difference{{"python node", "not_held", "lost detached", "LostError is their only error for a lease that has ended"}},
	},
	{name: "a lock passes through all languages", needs: handles | realTime, steps: `
		a1 lock $k ttl=600  => granted $token
		a1 detach           => detached $h1
		go1 adopt $h1       => granted $token
		go1 detach          => detached $h2
		python1 adopt $h2   => granted $token
		python1 detach      => detached $h3
		node1 adopt $h3     => granted $token
		node1 detach        => detached $h4
		b1 adopt $h4        => granted $token
		b1 end              => ok
		b2 lock $k wait=0   => granted`},
	{name: "the command renews and releases a handle", needs: handles, steps: `
		a1 lock $k         => granted
		a1 detach          => detached $handle
		sh holdfast renew $handle && holdfast release $handle
		b1 adopt $handle   => lost
		b2 lock $k wait=0  => granted`},
	{name: "a handle of the command is adopted", needs: handles, steps: `
		set handle holdfast acquire --ttl 10m $k
		a1 adopt $handle   => granted
		b1 lock $k wait=0  => held
		a1 end             => ok
		b2 lock $k wait=0  => granted`},
	{name: "a malformed handle is refused", needs: handles, steps: `
		a1 adopt hf1_nonsense  => invalid`},
	{name: "a reader cannot be detached and goes on", steps: `
		a1 read $k  => granted
		a1 detach   => invalid
		a1 check    => valid
		a1 end      => ok`},
	{name: "a lease goes on if its store cannot detach it", needs: noHandles, steps: `
		a1 lock $k  => granted
		a1 detach   => invalid
		a1 check    => valid
		a1 end      => ok`},
	{name: "nothing renews a detached lock", needs: handles | realTime, steps: `
		a1 lock $k ttl=6  => granted
		a1 detach         => detached $handle
		b1 lock $k        => granted
		a2 adopt $handle  => lost
		b1 end            => ok`},
	{name: "an adopted lock is renewed", needs: handles | realTime, steps: `
		a1 lock $k              => granted
		a1 detach               => detached $handle
		b1 adopt $handle ttl=6  => granted
		a2 lock $k wait=9       => held
		b1 end                  => ok`},
	{
		name: "max_hold ends an adopted lease", needs: handles | realTime, steps: `
		a1 lock $k                   => granted
		a1 detach                    => detached $handle
		b1 adopt $handle max_hold=5  => granted
		b1 await                     => lost max_hold`,
		differences: maxHoldIsNoLoss,
	},
}

// Go has no such option, and a wrapper releases all leases of its program, so these need a private agent.
var exitScenarios = []scenario{
	releaseAtExit("an exit", "a3 exit"),
	releaseAtExit("a signal", "sh kill -TERM $pid_a"),
	releaseAtExit("a crash", "sh kill -KILL $pid_a"),
	{name: "release_at_exit frees an adopted lock but no detached one", needs: exitNeeds | handles, steps: `
		b1 lock $k ttl=600                  => granted
		b1 detach                           => detached $first
		a1 adopt $first release_at_exit     => granted
		a2 lock $m ttl=600 release_at_exit  => granted
		a2 detach                           => detached $second
		a3 exit
		b2 lock $k wait=20                  => granted
		b3 lock $m wait=3                   => held
		b4 adopt $second                    => granted`},
	{name: "release_at_exit spares a paused program", needs: exitNeeds, steps: `
		a1 lock $k ttl=600 release_at_exit  => granted
		sh kill -STOP $pid_a
		b1 lock $k wait=8                   => held
		sh kill -CONT $pid_a
		a1 end                              => ok`},
	{name: "a dead program keeps its lock by default", needs: exitNeeds, steps: `
		a1 lock $k ttl=600  => granted
		sh kill -KILL $pid_a
		b1 lock $k wait=3   => held`},
}

const exitNeeds = realTime | ownActor | server | privateAgent

func releaseAtExit(end, step string) scenario {
	return scenario{name: "release_at_exit frees the locks of its client after " + end, needs: exitNeeds, steps: `
		a1 lock $k ttl=600 release_at_exit  => granted
		a2 lock $m ttl=600                  => granted
		` + step + `
		b1 lock $k wait=20                  => granted
		b2 lock $m wait=3                   => held`}
}
