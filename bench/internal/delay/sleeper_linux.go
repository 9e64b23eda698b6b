package delay

import (
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// A Sleeper pauses one goroutine at a time. The network poller wakes it, as it does for an
// incoming request.
type Sleeper struct {
	timer int
	file  *os.File
	count [8]byte
}

// NewSleeper returns a Sleeper, which the caller must close.
func NewSleeper() (*Sleeper, error) {
	timer, err := newTimer()
	if err != nil {
		return nil, err
	}
	return &Sleeper{timer: timer, file: os.NewFile(uintptr(timer), "timer")}, nil
}

// Sleep returns after d.
func (s *Sleeper) Sleep(d time.Duration) error {
	if err := setTimer(s.timer, d); err != nil {
		return err
	}
	_, err := s.file.Read(s.count[:])
	return err
}

// Close frees the timer.
func (s *Sleeper) Close() error { return s.file.Close() }

func newTimer() (int, error) {
	return unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
}

func setTimer(timer int, d time.Duration) error {
	d = max(d, 1) // zero would stop the timer
	return unix.TimerfdSettime(timer, 0, &unix.ItimerSpec{Value: unix.NsecToTimespec(int64(d))}, nil)
}
