//go:build unix

package cases_test

import (
	"flag"
	"os"
	"os/signal"
	"testing"

	"github.com/redis/go-redis/v9/logging"
	"go.uber.org/goleak"

	"github.com/holdfast-go/holdfast/test/testutil"
	"github.com/holdfast-go/holdfast/test/testutil/redistest"
)

func TestMain(m *testing.M) {
	if url := os.Getenv(helperStoreEnv); url != "" {
		runHelper(url)
		return
	}
	// A shell starts background jobs with SIGINT ignored. Install a handler so that
	// the command under test does not inherit that.
	if signal.Ignored(os.Interrupt) {
		signal.Notify(make(chan os.Signal, 1), os.Interrupt)
	}
	flag.Parse()
	logging.Disable() // go-redis would log every connection that the tests break
	if testutil.Soak {
		// Real-time cases mostly sleep, so two cores can serve this many.
		_ = flag.Set("test.parallel", "16")
		buildProgram() // build first, so that the compiler does not slow the timed tests
	}
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction(redistest.ProcessGoroutine), goleak.Cleanup(func(code int) {
		removeProgram()
		os.Exit(code)
	}))
}

// scaled returns n times HOLDFAST_ROUNDS, capped at limit.
func scaled(tb testing.TB, n, limit int) int {
	tb.Helper()
	return min(testutil.Rounds(tb, n, n), limit)
}
