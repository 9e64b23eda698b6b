//go:build linux || darwin || freebsd

package database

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
	dir := emptyDatabase(t)
	d, err := Open(t.Context(), dir, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close(t.Context())
	stopped := &writerQueue{dir: dir.Path}
	<-stopped.join()
	defer stopped.leave()
	if err := d.guard.lockWrites(); err != nil {
		t.Fatal(err)
	}
	done := make(chan error)
	go func() { done <- d.Write(t.Context(), func(*Queries) error { return nil }) }()
	testutil.Eventually(t, "the writer is queued", func() bool {
		d.writers.mu.Lock()
		defer d.writers.mu.Unlock()
		return d.writers.blocked
	})
	d.guard.unlockWrites()
	if err := testutil.Receive(t, "the result of Write", done); err != nil {
		t.Error(err)
	}
}
