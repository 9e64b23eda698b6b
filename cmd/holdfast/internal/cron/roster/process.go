package roster

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base32"
	"errors"
	"os"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/holdfast-go/holdfast/internal/record"
)

// A replica on this machine need not give a sign of life, because its process shows whether it is live.

// pidScope is the same for the processes that can compare their PIDs. A host's name is not enough,
// because containers can share it.
var pidScope = sync.OnceValue(func() string {
	host, _ := os.Hostname()
	boot, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	namespace, _ := os.Readlink("/proc/self/ns/pid")
	sum := sha256.Sum256([]byte(host + string(boot) + namespace))
	return base32.StdEncoding.EncodeToString(sum[:])[:6]
})

// newID puts the scope into a replica's ID, which other replicas keep when they rewrite its entry.
func newID() string { return pidScope() + rand.Text()[:5] + record.ServesRequests }

// hasEndedHere reports whether the replica was a process of this machine, and has exited.
func hasEndedHere(r record.Replica) bool {
	if !strings.HasPrefix(r.ID, pidScope()) || r.PID <= 0 {
		return false
	}
	p, err := os.FindProcess(r.PID)
	if err != nil {
		return false
	}
	defer p.Release()
	if errors.Is(p.Signal(syscall.Signal(0)), os.ErrProcessDone) {
		return true
	}
	_, zombie := inspectProcess(r.PID)
	return zombie
}

// runsHere reports whether the replica is another process of this machine. Only Linux tells.
func runsHere(r record.Replica) bool {
	const startup = 5 * time.Second // from the start of its process to r.Started
	if host, _ := os.Hostname(); r.Host != record.Cut(host, 64) || r.PID == os.Getpid() {
		return false
	}
	started, zombie := inspectProcess(r.PID)
	return !zombie && r.Started.Sub(started).Abs() < startup
}

// inspectProcess returns the zero time if the process is unknown.
func inspectProcess(pid int) (started time.Time, zombie bool) {
	const state, startTime = 0, 19 // the fields after the program's name
	const clockTick = 10 * time.Millisecond
	stat, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	fields := strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))
	if len(fields) <= startTime {
		return started, false
	}
	text, _ := os.ReadFile("/proc/uptime")
	seconds, _, _ := strings.Cut(string(text), " ")
	uptime, uptimeErr := time.ParseDuration(seconds + "s")
	ticks, err := strconv.ParseInt(fields[startTime], 10, 64)
	if err == nil && uptimeErr == nil {
		started = time.Now().Add(time.Duration(ticks)*clockTick - uptime)
	}
	return started, fields[state] == "Z"
}
