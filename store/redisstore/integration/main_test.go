package integration

import (
	"flag"
	"log"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// TestMain sets the default of -parallel. The tests mostly wait for servers, so the
// number of cores is too low a limit. The soak uses real TTLs and runs fewer at once.
func TestMain(m *testing.M) {
	parallel := "12"
	if testutil.Soak {
		parallel = "4"
	}
	if err := flag.Set("test.parallel", parallel); err != nil {
		log.Fatal(err)
	}
	m.Run()
}
