package zkconn

import (
	"bytes"
	"slices"
	"strconv"
	"sync"
	"testing"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/internal/testutil/zktest"
)

func TestEphemeralsListsOnlyItsSessionAmongOtherRequests(t *testing.T) {
	d := newDialer(t, zktest.Shared(t).Addr())
	c, other := connect(t, d, nil), connect(t, d, nil)
	create := func(c *Conn, name string) string {
		node, err := c.Create(d.Root+name, nil, zk.FlagEphemeralSequential, zk.WorldACL(zk.PermAll))
		check(t, err)
		return node
	}
	create(other, "other")
	var want []string
	var wg sync.WaitGroup
	defer wg.Wait()
	for i := range 10 {
		wg.Go(func() {
			if err := c.Barrier(); err != nil {
				t.Error(err)
			}
		})
		got, err := c.Ephemerals()
		check(t, err)
		if slices.Sort(got); !slices.Equal(got, want) {
			t.Fatalf("got %q, want %q", got, want)
		}
		want = append(want, create(c, strconv.Itoa(i)))
	}
}

func TestMalformedListOfEphemerals(t *testing.T) {
	header := make([]byte, 16)
	for _, reply := range [][]byte{
		header[:15],
		header,
		slices.Concat(header, []byte{0, 0, 0, 1, 0, 0}),
		slices.Concat(header, []byte{0, 0, 0, 1, 0, 0, 0, 2, '/'}),
		slices.Concat(header, bytes.Repeat([]byte{0xff}, 8)),
	} {
		if paths, err := parseEphemerals(reply); err != errMalformedList {
			t.Errorf("the reply %v gave %q, %v", reply, paths, err)
		}
	}
}
