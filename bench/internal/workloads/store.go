package workloads

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// A Store is one of Holdfast's stores in one condition.
type Store struct {
	Name, Title string
	start       func(testing.TB) deployment // called for each benchmark
	jit         bool                        // the server is slow until it has compiled its code
	Delay       time.Duration               // of the network, each way
}

// A deployment is what the trials of a benchmark share.
type deployment struct {
	url     func(testing.TB) string // returns the URL for one trial
	admin   string                  // the URL of a SQL server's superuser
	rig     func(*trial) writeRig   // for a store over conditional writes
	version string
}

var sqliteStore = Store{Name: "sqlite", Title: "SQLite", start: func(testing.TB) deployment {
	return deployment{url: func(tb testing.TB) string { return "sqlite:" + servertest.Dir(tb) }}
}}
