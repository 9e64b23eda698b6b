//go:build unix

package cases_test

import (
	"flag"
	"os"
	"os/signal"
	"strconv"
	"testing"

	"github.com/redis/go-redis/v9/logging"
	"go.uber.org/goleak"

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
	// Cases in real time mostly wait, so more of them than processors may run.
	_ = flag.Set("test.parallel", "32")
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction(redistest.Attendant), goleak.Cleanup(func(code int) {
		removeProgram()
		os.Exit(code)
	}))
}

// scaled is n, times HOLDFAST_ROUNDS for a soak, and never more than the case
// asks for.
func scaled(tb testing.TB, n, most int) int {
	tb.Helper()
	text := os.Getenv("HOLDFAST_ROUNDS")
	if text == "" {
		return n
	}
	f, err := strconv.Atoi(text)
	if err != nil || f < 1 {
		tb.Fatalf("HOLDFAST_ROUNDS=%q: want a positive number", text)
	}
	return min(n*f, most)
}
