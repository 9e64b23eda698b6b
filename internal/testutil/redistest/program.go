package redistest

import (
	"cmp"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"sync"
)

// program returns the server program that this package starts.
func program() string { return cmp.Or(os.Getenv("HOLDFAST_REDIS_SERVER"), "redis-server") }

// AtLeast reports whether the server program has at least the given version, as
// in AtLeast(6, 2). Valkey's versions continue those of Redis 7.2.
func AtLeast(version ...int) bool { return slices.Compare(programVersion(), version) >= 0 }

// programVersion returns the version of the server program, or nil if it is unknown.
var programVersion = sync.OnceValue(func() (version []int) {
	out, _ := exec.Command(program(), "--version").Output()
	if m := regexp.MustCompile(` v=(\d+)\.(\d+)\.(\d+)`).FindStringSubmatch(string(out)); m != nil {
		for _, part := range m[1:] {
			n, _ := strconv.Atoi(part)
			version = append(version, n)
		}
	}
	return version
})

// superuserArgs returns the arguments that define a user with all permissions.
func superuserArgs(name, password string) []string {
	args := []string{"--user", name, "on", ">" + password, "~*", "+@all"}
	if AtLeast(6, 2) { // older versions have no channel permissions
		args = append(args, "&*")
	}
	return args
}
