package inspectcmd

import (
	"context"
	"errors"
	"regexp"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/clitest"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// A watch prints each state once, however long it lasts. An outage is neither a list nor its end.
func TestWatchPrintsChangesAndOutages(t *testing.T) {
	for _, tt := range []struct {
		json                 bool
		empty, held, unknown string
	}{
		{false, `\d{4}-.*\nno lock is held.*\n\n`, `\d{4}-.*\nNAME .*\nk +held .*\n\n`, `\d{4}-.*\nthe locks are unknown \(retrying\): .+\n\n`},
		{true, `{"time":"[^"]+","locks":\[\]}\n`, `{"time":"[^"]+","locks":\[{"name":"k".*}\]}\n`, `{"time":"[^"]+","error":".+"}\n`},
	} {
		synctest.Test(t, func(t *testing.T) {
			server := memstore.NewServer()
			link := drivertest.NewFaulty(server.Store())
			in, stderr := newTestInspector(t, link)
			in.JSON, in.Out.JSON = tt.json, tt.json
			ls := &lister{inspector: *in}
			ctx, stop := context.WithCancel(t.Context())
			lease, err := clitest.Open(t, server.Store()).Client.Mutex("k", nil).Lock(ctx)
			must(t, err)
			first, err := ls.read(ctx, nil)
			must(t, err)
			go func() {
				time.Sleep(watchPause / 2)
				for _, step := range []func(){link.Freeze, link.Thaw, func() { link.Partition(driver.ErrUnavailable) }, func() { lease.Unlock() }, link.Heal, stop} {
					time.Sleep(time.Minute)
					step()
				}
			}()
			stdout, err := captureStdout(t, func() error { return ls.follow(ctx, nil, first) })
			want := "^" + tt.held + tt.unknown + tt.held + tt.unknown + tt.empty + "$"
			if !errors.Is(err, context.Canceled) || !regexp.MustCompile(want).MatchString(stdout) || stderr.Len() > 0 {
				t.Errorf("the watch ended with %v, and printed\n%s%swant %s", err, stdout, stderr, want)
			}
		})
	}
}
