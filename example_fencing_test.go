package holdfast_test

import (
	"context"
	"fmt"
	"log"
	"sync"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/holdfasttest"
)

// table is an append-only resource that rejects tokens smaller than the largest it
// has seen. If a write depends on a read, the read must record the token too; see
// docs/library.md.
type table struct {
	mu     sync.Mutex // guards the following
	newest int64
	rows   []string
}

func (t *table) write(token int64, row string) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if token < t.newest {
		return fmt.Errorf("stale token: %q rejected", row)
	}
	t.newest = token
	t.rows = append(t.rows, row)
	return nil
}

// A lock cannot stop a process that pauses between its last check and its write.
// A resource that compares fencing tokens rejects the late write.
func ExampleLease_Token() {
	lab := holdfasttest.New()
	defer lab.Close()
	lock := func(c *holdfasttest.Client) *holdfast.Lease {
		lease, err := c.Mutex("table", nil).Lock(context.Background())
		if err != nil {
			log.Fatal(err)
		}
		return lease
	}
	var t table

	paused := lock(lab.Client(nil))
	defer paused.Unlock()
	lab.Lose("table") // as if the store were restored from a backup
	next := lock(lab.Client(nil))
	defer next.Unlock()

	fmt.Println(t.write(next.Token(), "from the new holder"))
	fmt.Println(t.write(paused.Token(), "from the paused holder"))
	fmt.Println(t.rows)
	// Output:
	// <nil>
	// stale token: "from the paused holder" rejected
	// [from the new holder]
}
