//go:build linux || darwin || freebsd

package sqlitestore

import (
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

func TestWriterQueue(t *testing.T) {
	dir := t.TempDir()
	first, canceled, last := &writerQueue{dir: dir}, &writerQueue{dir: dir}, &writerQueue{dir: dir}
	testutil.Receive(t, "the first writer's turn", first.join())
	for _, q := range []*writerQueue{canceled, last} {
		select {
		case <-q.join():
			t.Fatal("two writers are first")
		default:
			q.leave()
		}
	}
	turn := last.join()
	first.leave()
	testutil.Receive(t, "the last writer's turn", turn)
	last.leave()
	testutil.Receive(t, "another turn", first.join())
	first.leave()
}

func TestStoppedProcessInWriterQueue(t *testing.T) {
	s := testStore(t, privateDir(t).Path)
	odb, err := s.currentDB(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	stopped := &writerQueue{dir: s.dir.Path}
	<-stopped.join()
	defer stopped.leave()
	if err := odb.db.guard.lockWrites(); err != nil {
		t.Fatal(err)
	}
	done := make(chan error)
	go func() { done <- s.Ping(t.Context()) }()
	testutil.Eventually(t, "the writer is queued", func() bool {
		odb.db.writers.mu.Lock()
		defer odb.db.writers.mu.Unlock()
		return odb.db.writers.blocked
	})
	odb.db.guard.unlockWrites()
	if err := testutil.Receive(t, "the result of Ping", done); err != nil {
		t.Error(err)
	}
}
