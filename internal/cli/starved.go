package cli

import (
	"errors"
	"io/fs"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// errStarved marks a failure that this machine's load may have caused.
var errStarved = errors.New("this machine is overloaded")

const (
	// lagInterval is long, because the timers of many starting runs add to the load.
	lagInterval = 500 * time.Millisecond
	minLag      = time.Second

	maxThreadsPerCore = 8 // that are ready to run, on a machine that is not overloaded
)

// markStarved calls request. It marks an outage with errStarved if CPU time was scarce
// meanwhile, because a timeout then says nothing about the store.
func markStarved(request func() error) error {
	start, done, result := time.Now(), make(chan struct{}), make(chan time.Duration)
	go func() { result <- measureLag(start, done) }()
	err := request()
	close(done)
	if <-result >= max(minLag, time.Since(start)/3) && isOutage(err) {
		return lockerr.Matching(err, errStarved)
	}
	return err
}

// measureLag returns for how long this process was late or the machine was overloaded,
// until done is closed. A client mostly sleeps, so it can be on time while a server on
// the same machine gets almost no CPU time.
func measureLag(start time.Time, done <-chan struct{}) (lag time.Duration) {
	for last := start; ; last = time.Now() {
		select {
		case <-done:
			return lag + max(time.Since(last)-lagInterval, 0)
		case <-time.After(lagInterval):
		}
		if !isOverloaded(HostRoot) {
			last = last.Add(lagInterval)
		}
		lag += time.Since(last)
	}
}

// isOverloaded reports whether far more threads want to run than the machine has cores.
// Only Linux tells.
func isOverloaded(root fs.FS) bool {
	stat, _ := fs.ReadFile(root, "proc/stat")
	var cores, running int
	for line := range strings.Lines(string(stat)) {
		switch key, value, _ := strings.Cut(line, " "); {
		case key == "procs_running":
			running, _ = strconv.Atoi(strings.TrimSpace(value))
		case key != "cpu" && strings.HasPrefix(key, "cpu"):
			cores++
		}
	}
	return running > maxThreadsPerCore*cores
}
