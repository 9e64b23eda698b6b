package connect

import (
	"os"
	"runtime"
	"strings"
	"unsafe"

	"github.com/holdfast-go/holdfast/internal/storeurl"
)

const storeFlag, pingFlag = "--store", "--ping"

// canHideArgs is true on the systems whose process list reads a process's own memory.
const canHideArgs = runtime.GOOS == "linux" || runtime.GOOS == "darwin"

// HideSecrets overwrites each secret URL in the process list, also those of a nested command.
// os.Args keeps the values. Only main may call it, before any other use of os.Args, whose strings
// are still the memory that the kernel shows.
func HideSecrets() {
	if !canHideArgs {
		return
	}
	for i, arg := range os.Args {
		if url, ok := secretURL(os.Args, i); ok {
			os.Args[i] = strings.Clone(arg)
			_, rest, _ := strings.Cut(url, ":") // The scheme may stay.
			shown := unsafe.Slice(unsafe.StringData(rest), len(rest))
			for j := range shown {
				shown[j] = 'x'
			}
		}
	}
}

// secretURL returns the value of --ping, or that of --store with a password, if args[i] has it.
func secretURL(args []string, i int) (url string, ok bool) {
	if url, ok := flagValue(args, i, pingFlag); ok {
		return url, true
	}
	url, ok = flagValue(args, i, storeFlag)
	return url, ok && storeurl.HasPassword(url)
}

// MoveStoreToEnv returns the arguments and the environment for another process of this program,
// with --store as a variable. The arguments must not contain a nested command.
func MoveStoreToEnv(args []string) (rest, env []string) {
	env = os.Environ()
	for i, arg := range args {
		if url, ok := flagValue(args, i, storeFlag); ok {
			env = append(env, envStore+"="+url) // The last one applies, as with the flag.
		} else if arg != storeFlag {
			rest = append(rest, arg)
		}
	}
	return rest, env
}

// flagValue returns the value of a flag, if args[i] has it.
func flagValue(args []string, i int, flag string) (value string, ok bool) {
	if i > 0 && args[i-1] == flag {
		return args[i], true
	}
	return strings.CutPrefix(args[i], flag+"=")
}
