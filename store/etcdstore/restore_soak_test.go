//go:build soak

package etcdstore

import (
	"context"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/test/testutil/etcdtest"
)

// A program ends its lock after the backup, and takes another after the restore.
func TestRestoredLockExpires(t *testing.T) {
	t.Parallel()
	const ttl = 9 * time.Second
	server := etcdtest.Start(t, etcdtest.Options{Defaults: true})
	url, options := server.URL(t), &holdfast.MutexOptions{TTL: ttl, Wait: 4 * ttl}
	program := newClient(t, openStore(t, url))
	ended := must(program.Mutex("ended", options).Lock(t.Context()))(t)
	restore := server.Backup()
	check(t, ended.Unlock())
	restore()
	server.Restart()

	rival := newClient(t, openStore(t, url))
	check(t, program.Mutex("other", options).Do(t.Context(), func(context.Context, *holdfast.Lease) error {
		must(rival.Holder(t.Context(), "ended"))(t)
		return rival.Mutex("ended", options).Do(t.Context(), func(context.Context, *holdfast.Lease) error { return nil })
	}))
}
