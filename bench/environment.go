package main

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"runtime/debug"
	"strings"
	"time"
)

// writeEnvironment writes the command, hardware, contestants and versions of a run.
func writeEnvironment(out io.Writer, p plan, began time.Time, rows []row) {
	fmt.Fprintf(out, "%s\n\n%s, %s. Load average, this run included: %s.\n\n",
		describeRun(began, p.rounds, p.sizes.For), machine(), redisVersion(), summary(loads(rows)))
	for _, c := range p.peers {
		fmt.Fprintf(out, "* **%s**: %s\n", c.name, c.description)
	}
	fmt.Fprintf(out, "\nVersions: %s.\n\n", strings.Join(versions("redsync", "redislock", "rueidis", "go-redis"), ", "))
}

func describeRun(began time.Time, rounds int, each time.Duration) string {
	return fmt.Sprintf("Measured %s to %s UTC with `%s`: %d rounds, %v per measurement.",
		began.UTC().Format("2006-01-02 15:04"), time.Now().UTC().Format(time.TimeOnly), command(), rounds, each)
}

func machine() string {
	return fmt.Sprintf("%d × %s, %s %s, %s", runtime.NumCPU(), cpuModel(), runtime.GOOS, firstLine("/proc/sys/kernel/osrelease"), runtime.Version())
}

// command returns the shell command that repeats this run from the repository root.
func command() string {
	return strings.TrimSpace("cd bench && go run . " + strings.Join(os.Args[1:], " "))
}

func loads(rows []row) []float64 {
	var all []float64
	for _, r := range rows {
		all = append(all, r.Load)
	}
	return all
}

// loadAverage returns the one-minute load average, or 0 if it is unavailable.
func loadAverage() float64 {
	load, _, _ := strings.Cut(firstLine("/proc/loadavg"), " ")
	return number(load)
}

func cpuModel() string {
	info, _ := os.ReadFile("/proc/cpuinfo")
	_, rest, _ := strings.Cut(string(info), "model name\t: ")
	model, _, _ := strings.Cut(rest, "\n")
	if model == "" {
		return runtime.GOARCH
	}
	return model
}

func redisVersion() string {
	out, err := exec.Command("redis-server", "--version").Output()
	if err != nil {
		return "redis-server: " + err.Error()
	}
	_, rest, _ := strings.Cut(string(out), "v=")
	version, _, _ := strings.Cut(rest, " ")
	return "Redis " + version
}

func firstLine(file string) string {
	text, _ := os.ReadFile(file) // empty on systems that do not have it
	line, _, _ := strings.Cut(string(text), "\n")
	return line
}

// versions returns the module versions of the named libraries.
func versions(names ...string) []string {
	build, _ := debug.ReadBuildInfo()
	var all []string
	for _, m := range build.Deps {
		for _, name := range names {
			if strings.Contains(m.Path, "/"+name) {
				all = append(all, m.Path+" "+m.Version)
			}
		}
	}
	return all
}
