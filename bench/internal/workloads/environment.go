package workloads

import (
	"os"
	"strconv"
	"strings"
)

// loadAverage returns the one-minute load average, or 0 if it is unavailable.
func loadAverage() float64 {
	load, _, _ := strings.Cut(FirstLine("/proc/loadavg"), " ")
	return Number(load)
}

// FirstLine returns the first line of a file.
func FirstLine(file string) string {
	text, _ := os.ReadFile(file) // empty on systems that do not have it
	line, _, _ := strings.Cut(string(text), "\n")
	return line
}

// Number parses s. It returns 0 for a missing field.
func Number(s string) float64 {
	f, _ := strconv.ParseFloat(s, 64)
	return f
}
