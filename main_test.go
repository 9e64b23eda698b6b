package holdfast_test

import (
	"os"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// The examples must make none of the mistakes that a client warns of.
func TestMain(m *testing.M) { os.Exit(testutil.RunWithoutWarnings(m)) }
