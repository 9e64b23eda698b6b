package drillcmd

import (
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/outage"
)

// allServersBack is when a drill may end. Only the operator can tell, because a client does not
// see a server that has been replaced.
const allServersBack = "every stopped server has been back for a minute"

// A result is what a drill has found.
type result struct {
	tally
	store, prefix string
	ttl, length   time.Duration
	interruptions int
	longestPause  time.Duration
	stalled       time.Duration
	sinceRecovery time.Duration // 0 if there was no interruption, or the last one had not ended

	unfinished       bool // the store had not recovered at the end
	unsettled        bool // the drill ended too soon after an interruption to see its consequences
	stillStranded    bool // a lock was stranded at the end
	quarantined      bool
	stillQuarantined bool
	leftLocks        bool // some locks may not have been released
	starved          bool // the stalls are worth a word
	blurred          bool // see health.blurred
	noConnection     bool // see health.noConnection
	ttlRefused       bool // the store does not allow the TTL that the longest pause needs
}

func (t tally) lost() int { return t.erased + t.expired }

func (r result) severity() holdfast.Severity {
	switch {
	case r.secondHolders > 0, r.tokensBack > 0:
		return holdfast.Critical
	case r.lost() > 0, r.stranded > 0, r.unfinished:
		return holdfast.Warning
	case r.interruptions == 0, r.blurred, r.inStall > 0, r.unsettled, r.stillQuarantined, r.neededTTL() > 0:
		return holdfast.Unchecked
	}
	return holdfast.Fine
}

// neededTTL returns the TTL that outlasts the longest pause, or 0 if the drill's own does.
func (r result) neededTTL() time.Duration {
	has := r.ttl
	if r.session > 0 {
		has = min(has, r.session)
	}
	needed := outage.TTL(r.longestPause)
	if r.interruptions == 0 || r.unfinished || needed <= has {
		return 0
	}
	if r.session > 0 {
		return outage.SessionTTL(r.longestPause)
	}
	return needed
}

// advice says what each finding means and what to do about it, the most severe first.
func (r result) advice() (list []string) {
	add := func(applies bool, format string, args ...any) {
		if applies {
			list = append(list, fmt.Sprintf(format, args...))
		}
	}
	safe := r.guarded && r.secondHolders == 0
	add(safe && r.erased > 0, "The failover or restart was safe. The store forgot some locks, but granted none until their holders had closed them again. "+
		"Only their work was interrupted. A synchronous replica, or a store that keeps its data, avoids that too.")
	add(r.secondHolders > 0 || r.erased > 0 && !safe, "The store forgot locks that were held: it lost data, a replica lagged, or it had two masters. "+
		"Run holdfast doctor, and follow the store's page in docs/stores for restarts, failovers and proxies. "+
		"Any forgotten lock can get a second holder. A longer TTL does not help; fencing tokens protect your data.")
	add(r.tokensBack > 0, "A fenced resource rejects a holder whose token went back. "+
		"If the store has lost its data for good, raise the epoch, as docs/guides/change-store.md describes.")
	add(r.noConnection, "The store ran out of connections, which counts as a pause. The drill itself may have taken the last ones. "+
		"Leave it 20 free connections, and repeat it before you change a TTL.")
	add(r.unfinished, "The store had not recovered when the drill ended, so the pause is longer than shown. "+
		"If it works again, check that the URL reaches the new master. Otherwise, repeat the drill with a longer --for.")
	if needed := r.neededTTL(); needed > 0 {
		list = append(list, r.ttlAdvice(needed))
	} else {
		add(r.expired > 0 && !r.unfinished, "Leases ran out because their renewals did not succeed in time. Run holdfast doctor, and try a longer --ttl.")
	}
	add(r.stranded > 0, "A stranded lock keeps its waiters out until its TTL ends, or until holdfast unlock --now frees it. %s", r.strandCause())
	add(r.quarantined, "Too many servers were in quarantine to grant locks, which is no part of the pause. "+
		"Restart one server at a time, and continue when holdfast doctor reports that it votes again.")
	add(r.leftLocks, "Some of the drill's own locks, %s:*, may stay for their TTL.", r.prefix)
	add(r.starved, "The drill itself was suspended or starved for %s, which is not counted against the store.", seconds(r.stalled))
	add(r.inStall > 0, "Leases that ran out because of that: %d.", r.inStall)

	switch severity := r.severity(); {
	case severity == holdfast.Fine:
		list = append(list, "The locks came through. That speaks only of this run, and of mutexes in this release's clients from a URL. "+
			"Another fault, moment or client can end differently.")
	case severity != holdfast.Unchecked:
	case r.stillQuarantined:
		list = append(list, "The quarantine had not ended, so the drill cannot tell what is granted after it. Repeat the drill, and let it run longer.")
	case r.interruptions == 0:
		list = append(list, "The drill saw no interruption, so it cannot tell whether anything was tested. A very brief one can pass unseen.")
	case r.unsettled:
		list = append(list, "The drill ended too soon after an interruption to tell what that did. Repeat it, and let it run longer.")
	case !r.blurred && r.inStall == 0:
		list = append(list, "No lease was lost, but at another moment the same pause may end some. The drill cannot tell that this TTL is enough.")
	default:
		list = append(list, "The drill therefore cannot tell what the interruption did. Repeat it on a machine that is not busy.")
	}
	add(r.sinceRecovery > 0, "The drill went on for %s after the last recovery.", seconds(r.sinceRecovery))
	add(r.secondHolders == 0, "An old master can admit second holders when it returns. "+
		"A drill sees that only if it goes on until %s.", allServersBack)
	return list
}

func (r result) ttlAdvice(needed time.Duration) string {
	text := fmt.Sprintf("A holder needs a TTL of %[1]s to outlast this pause. Try that with --ttl %[1]s.", seconds(needed))
	switch {
	case r.session > 0:
		return text + fmt.Sprintf(" The session timeout was %s, and must be as long as the TTL. "+
			"Raise session_timeout in the URL, and maxSessionTimeout on the servers.", seconds(r.session))
	case r.ttlRefused:
		return text + " First raise max_ttl in the URL of every client."
	}
	return text
}

func (r result) strandCause() string {
	if r.store == "etcd" && r.expired > 0 {
		return "After an outage, etcd starts all TTLs again, also those of leases that have run out. A TTL that outlasts the pause prevents that."
	}
	return "The usual cause is a release that a restart or a lagging replica has lost. Run holdfast doctor."
}

func pauseText(d time.Duration) string {
	if d < 50*time.Millisecond {
		return "less than 0.1s"
	}
	return seconds(d)
}

// seconds formats d in a form that the flags accept. It keeps a tenth of a second below ten.
func seconds(d time.Duration) string {
	if d < 9950*time.Millisecond {
		return fmt.Sprintf("%gs", float64(d.Round(100*time.Millisecond).Milliseconds())/1000)
	}
	return fmt.Sprintf("%.0fs", d.Seconds())
}
