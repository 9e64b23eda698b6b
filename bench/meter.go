package main

import (
	"fmt"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// meter reads the resource usage of this process and a Redis server. The zero meter
// reads only this process.
type meter struct {
	*admin
	directCommands []string // see contestant
}

func newMeter(addr string, directCommands []string) (*meter, error) {
	a, err := dialAdmin(addr)
	return &meter{a, directCommands}, err
}

// reading is a snapshot of resource usage. The fields from cpu to allocs are
// cumulative counters, and the rest are gauges.
type reading struct {
	at          time.Time
	cpu, server time.Duration
	sent        float64 // commands that clients sent
	reads       float64 // socket reads by the server
	allocs      float64
	connections float64
	goroutines  float64
	rss         float64 // MiB
}

func (m *meter) read() (reading, error) {
	var fields map[string]string
	if m.admin != nil {
		var err error
		if fields, err = m.info(); err != nil {
			return reading{}, err
		}
	}
	var mem runtime.MemStats
	runtime.ReadMemStats(&mem)
	return reading{
		at: time.Now(), cpu: cpuTime(),
		server:      seconds(number(fields["used_cpu_user"]) + number(fields["used_cpu_sys"])),
		sent:        m.sent(fields),
		reads:       number(fields["total_reads_processed"]),
		allocs:      float64(mem.Mallocs),
		connections: number(fields["connected_clients"]) - 1, // excluding the meter's own
		goroutines:  float64(runtime.NumGoroutine()),
		rss:         rss(),
	}, nil
}

// sent returns the number of commands that clients sent. The server's statistics also
// include commands run by scripts. Scripts run only data commands, so those are left
// out unless they are in directCommands.
func (m *meter) sent(fields map[string]string) float64 {
	fromClients := append([]string{
		"eval", "evalsha", "script", "hello", "client", "ping", "subscribe", "unsubscribe", "ssubscribe", "sunsubscribe",
	}, m.directCommands...)
	total := 0.0
	for key, value := range fields {
		command, ok := strings.CutPrefix(key, "cmdstat_")
		command, _, _ = strings.Cut(command, "|")
		if ok && slices.Contains(fromClients, command) {
			total += calls(value)
		}
	}
	return total
}

// calls parses the count in "calls=12,usec=…".
func calls(value string) float64 {
	_, rest, _ := strings.Cut(value, "calls=")
	first, _, _ := strings.Cut(rest, ",")
	return number(first)
}

func number(s string) float64 {
	f, _ := strconv.ParseFloat(s, 64) // 0 for a missing field
	return f
}

func seconds(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }

func cpuTime() time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		panic(fmt.Sprintf("getrusage of this process: %v", err)) // cannot fail
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// rss returns this process's resident memory in MiB, or 0 if it is unavailable.
func rss() float64 {
	status, _ := os.ReadFile("/proc/self/status")
	_, rest, _ := strings.Cut(string(status), "VmRSS:")
	kib, _, _ := strings.Cut(strings.TrimSpace(rest), " ")
	return number(kib) / 1024
}

// usage is the difference between two readings.
type usage struct {
	elapsed, cpu, server time.Duration
	sent, reads, allocs  float64
}

func (b reading) since(a reading) usage {
	return usage{
		elapsed: b.at.Sub(a.at), cpu: b.cpu - a.cpu, server: b.server - a.server,
		sent: b.sent - a.sent, reads: b.reads - a.reads, allocs: b.allocs - a.allocs,
	}
}

func (u usage) rate(n float64) float64 { return n / u.elapsed.Seconds() }

func (u usage) percent(d time.Duration) float64 { return 100 * d.Seconds() / u.elapsed.Seconds() }
