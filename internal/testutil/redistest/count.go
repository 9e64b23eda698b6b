package redistest

import (
	"maps"
	"strconv"
	"strings"
)

// Commands returns how many commands of each kind the server has executed since
// it started or since ResetCommands: "evalsha", "hset", "client|setinfo". Those
// that a script called count too, and so do those of Do. AUTH, INFO, CLIENT LIST,
// CONFIG RESETSTAT and MONITOR do not, for this package itself sends them.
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
			s.tb.Fatalf("redistest: INFO commandstats says %q", line)
		}
		counts[name] = n
	}
	maps.DeleteFunc(counts, func(name string, n int) bool { return n == 0 || own[name] })
	return counts
}

var own = map[string]bool{"auth": true, "info": true, "client|list": true, "config|resetstat": true, "monitor": true}

// ResetCommands starts the counts of Commands anew.
func (s *Server) ResetCommands() {
	s.tb.Helper()
	s.Do("CONFIG", "RESETSTAT")
}

// Clients returns how many connections the server has, this package's own left out.
func (s *Server) Clients() int {
	s.tb.Helper()
	n := 0
	for line := range strings.Lines(s.Do("CLIENT", "LIST").(string)) {
		if !strings.Contains(line, " user="+admin+" ") {
			n++
		}
	}
	return n
}
