package redistest

import (
	"maps"
	"strconv"
	"strings"
)

// Commands returns the number of calls per command since startup or
// ResetCommands, under names such as "evalsha" and "client|setinfo". It includes
// calls from scripts and from Do. It omits AUTH, INFO, CLIENT LIST, CONFIG
// RESETSTAT and MONITOR, which this package sends itself.
func (s *Server) Commands() map[string]int {
	s.tb.Helper()
	counts := map[string]int{}
	for line := range strings.Lines(s.Do("INFO", "commandstats").(string)) {
		name, stats, found := strings.Cut(strings.TrimPrefix(line, "cmdstat_"), ":calls=")
		if !found {
			continue
		}
		calls, _, _ := strings.Cut(stats, ",")
		n, err := strconv.Atoi(calls)
		if err != nil {
			s.tb.Fatalf("redistest: cannot parse INFO commandstats line %q", line)
		}
		counts[name] = n
	}
	maps.DeleteFunc(counts, func(name string, n int) bool { return n == 0 || harnessCommands[name] })
	return counts
}

var harnessCommands = map[string]bool{"auth": true, "info": true, "client|list": true, "config|resetstat": true, "monitor": true}

// ResetCommands resets the counts that Commands returns.
func (s *Server) ResetCommands() {
	s.tb.Helper()
	s.Do("CONFIG", "RESETSTAT")
}

// Clients returns the number of client connections, excluding this package's.
func (s *Server) Clients() int {
	s.tb.Helper()
	n := 0
	for line := range strings.Lines(s.Do("CLIENT", "LIST").(string)) {
		if !strings.Contains(line, " user="+adminUser+" ") {
			n++
		}
	}
	return n
}
