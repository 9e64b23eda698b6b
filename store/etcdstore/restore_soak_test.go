//go:build soak

package etcdstore

import (
	"context"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/etcdstore/etcdtest"
)

// A program ends its lock after the backup, and takes another after the restore.
func TestRestoredLockExpires(t *testing.T) {
	t.Parallel()
	const ttl = 20 * time.Second
	server := etcdtest.Start(t, etcdtest.Options{Defaults: true})
	url, options := server.URL(t), &holdfast.MutexOptions{TTL: ttl, Wait: 4 * ttl}
	s := openStore(t, url)
	program := newClient(t, s)
	ended := must(program.Mutex("ended", options).Lock(t.Context()))(t)
	restore := server.Backup()
	check(t, ended.Unlock())
	restore()
	server.Restart()
	testutil.Eventually(t, "the program reconnects", func() bool { return program.Ping(t.Context()) == nil })

	rival := newClient(t, openStore(t, url))
	check(t, program.Mutex("other", options).Do(t.Context(), func(context.Context, *holdfast.Lease) error {
		leaseOf := func(name string) int64 { return must(s.readQueue(t.Context(), name))(t).entries[0].Lease }
		wantEqual(t, "the lease of the restored key", leaseOf("ended"), leaseOf("other"))
		return rival.Mutex("ended", options).Do(t.Context(), func(context.Context, *holdfast.Lease) error { return nil })
	}))
}
