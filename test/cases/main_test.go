//go:build unix

package cases_test

import (
	"flag"
	"os"
	"os/signal"
	"testing"

	"github.com/redis/go-redis/v9/logging"
	"go.uber.org/goleak"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

func TestMain(m *testing.M) {
	if url := os.Getenv(puppetStore); url != "" {
		runPuppet(url)
		return
	}
	if signal.Ignored(os.Interrupt) { // as in the background of a script: the command would inherit it
		signal.Notify(make(chan os.Signal, 1), os.Interrupt)
	}
	flag.Parse()
	logging.Disable() // of go-redis, whose connections are broken all the time
	if testutil.Soak {
		// Real-time cases mostly sleep, so two cores can serve this many.
		_ = flag.Set("test.parallel", "16")
		buildProgram() // now, so that the compiler does not compete with them
	}
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction(redistest.Attendant), goleak.Cleanup(func(code int) {
		removeProgram()
		os.Exit(code)
	}))
}

// scaled returns n times HOLDFAST_ROUNDS, capped at most.
func scaled(tb testing.TB, n, most int) int {
	tb.Helper()
	return min(testutil.Rounds(tb, n, n), most)
}
