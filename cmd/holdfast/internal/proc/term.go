package proc

import "time"

// Receivers is a set of processes that have received SIGTERM.
type Receivers uint8

const (
	ToSelf Receivers = 1 << iota
	toWatchdog
	toWitness // a sibling of the command, which a signal for holdfast misses
	noWitness // the watchdog had none when it received the signal
)

// termWindow is how long a sender may take to signal every process.
const termWindow = 300 * time.Millisecond

// A TermFilter keeps a command from getting SIGTERM twice if a supervisor such as systemd sends it
// to every process. Many programs take a second one as an order to skip their cleanup.
type TermFilter struct {
	seen Receivers
	due  <-chan time.Time
}

// Add records a signal. Those that follow it closely count as the same one.
func (f *TermFilter) Add(r Receivers) {
	if f.seen == 0 && r != 0 {
		f.due = time.After(termWindow)
	}
	f.seen |= r
}

// Due returns a channel that is ready when Decide must be called.
func (f *TermFilter) Due() <-chan time.Time { return f.due }

// Decide reports whether the signal must be forwarded. The witness ends when the command has exited.
func (f *TermFilter) Decide(exited bool) (forward bool) {
	const both = ToSelf | toWatchdog
	seen := f.seen
	*f = TermFilter{}
	if seen&toWitness != 0 {
		return false
	}
	return seen&both != both || !exited && seen&noWitness == 0
}
