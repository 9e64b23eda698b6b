//go:build linux || darwin || freebsd

package filelock

import (
	"os"
	"path/filepath"
	"testing"
)

// openTwice opens a new file twice, as two processes would.
func openTwice(t *testing.T) (a, b *os.File) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	open := func() *os.File {
		f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = f.Close() })
		return f
	}
	return open(), open()
}

func TestOnlySharedLocksCoexist(t *testing.T) {
	tries := map[Mode]func(*os.File) (bool, error){Shared: TryShared, Exclusive: TryExclusive}
	for first, tryFirst := range tries {
		for second, trySecond := range tries {
			a, b := openTwice(t)
			if ok, err := tryFirst(a); !ok || err != nil {
				t.Fatalf("mode %d on a free file = %t, %v", first, ok, err)
			}
			want := first == Shared && second == Shared
			if ok, err := trySecond(b); ok != want || err != nil {
				t.Errorf("mode %d after mode %d = %t, %v; want %t", second, first, ok, err, want)
			}
			UnlockAndClose(a)
			if ok, err := trySecond(b); !ok || err != nil {
				t.Errorf("mode %d after the release of mode %d = %t, %v", second, first, ok, err)
			}
		}
	}
}
