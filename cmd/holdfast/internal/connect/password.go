package connect

import (
	"os"
	"runtime"
	"strings"
	"unsafe"

	"github.com/holdfast-go/holdfast/internal/storeurl"
)

const storeFlag = "--store"

// canHideArgs is true on the systems whose process list reads a process's own memory.
const canHideArgs = runtime.GOOS == "linux" || runtime.GOOS == "darwin"

// HidePasswords overwrites each value of --store that has a password in the process list, also
// those of a nested command. os.Args keeps the values. Only main may call it, before any other use
// of os.Args, whose strings are still the memory that the kernel shows.
func HidePasswords() {
	if !canHideArgs {
		return
	}
	for i, arg := range os.Args {
		if url, ok := storeValue(os.Args, i); ok && storeurl.HasPassword(url) {
			os.Args[i] = strings.Clone(arg)
			_, rest, _ := strings.Cut(url, ":") // The scheme may stay.
			shown := unsafe.Slice(unsafe.StringData(rest), len(rest))
			for j := range shown {
				shown[j] = 'x'
			}
		}
	}
}

// MoveStoreToEnv returns the arguments and the environment for another process of this program,
// with --store as a variable. The arguments must not contain a nested command.
func MoveStoreToEnv(args []string) (rest, env []string) {
	env = os.Environ()
	for i, arg := range args {
		if url, ok := storeValue(args, i); ok {
			env = append(env, envStore+"="+url) // The last one applies, as with the flag.
		} else if arg != storeFlag {
			rest = append(rest, arg)
		}
	}
	return rest, env
}

// storeValue returns the value of --store, if args[i] has it.
func storeValue(args []string, i int) (url string, ok bool) {
	if i > 0 && args[i-1] == storeFlag {
		return args[i], true
	}
	return strings.CutPrefix(args[i], storeFlag+"=")
}
