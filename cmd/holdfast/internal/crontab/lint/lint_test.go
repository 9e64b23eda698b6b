package lint

import (
	"os"
	"testing"
)

// A panic at a reload would end the daemon.
func FuzzCommand(f *testing.F) {
	for _, seed := range []string{
		"cd ~/a && A=b nice -n 5 ./c \"$D/${e%f}\" >>g/$(date +%F) 2>&1 & # h", "if [[ -x `a \\`b\\` #c` ]]; then time d <<<e; fi",
		"for a in {b,c}; do export d=(e); f() { g%h; }; done", "case $((1%2)) in a) flock -n b env c=d holdfast run e -- sh f.sh;; esac\\",
	} {
		f.Add(seed, 20)
	}
	f.Fuzz(func(_ *testing.T, command string, percent int) {
		for _, shell := range []string{"dash", "bash"} {
			New(os.LookupEnv).Command(shell, command, percent)
		}
	})
}
