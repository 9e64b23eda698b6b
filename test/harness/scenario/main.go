package scenario

import (
	"flag"
	"os"
	"os/signal"
	"strconv"
	"testing"

	"github.com/redis/go-redis/v9/logging"
	"go.uber.org/goleak"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/internal/testutil/worker"
)

// Main is the TestMain of a package of scenarios. The soak runs that many tests in parallel.
func Main(m *testing.M, parallel int) {
	worker.Main()
	// A shell starts background jobs with SIGINT ignored. Install a handler so that
	// the command under test does not inherit that.
	if signal.Ignored(os.Interrupt) {
		signal.Notify(make(chan os.Signal, 1), os.Interrupt)
	}
	logging.Disable() // go-redis would log every connection that the tests break
	if testutil.Soak {
		_ = flag.Set("test.parallel", strconv.Itoa(parallel))
	}
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction(servertest.ProcessGoroutine))
}
