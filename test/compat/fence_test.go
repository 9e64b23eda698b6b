//go:build linux || darwin || freebsd

package compat

import (
	"errors"
	"testing"

	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/test/compat/internal/guard"
)

// A resource is a server and a source, as in guard.Present.
type resource struct{ server, source string }

// In a fixture, the guard of each of these names has seen a writer and then a reader. On
// Redis, a name with a hash tag has its tokens in another key.
var fencedNames = []string{"account:7", "{user:42}:café"}

const writerToken, readerToken = tokenBase + 10, tokenBase + 20

func checkFence(t *testing.T, r resource) {
	for _, name := range fencedNames {
		for _, use := range []struct {
			token  int64
			reader bool
			want   error
		}{
			{writerToken - 1, true, fence.ErrStale},
			{readerToken - 1, false, fence.ErrStale},
			{writerToken, true, nil},
			{readerToken, false, nil},
		} {
			if err := guard.Present(t.Context(), r.server, r.source, fence.Token(name, use.token), use.reader); !errors.Is(err, use.want) {
				t.Errorf("guard of %q, token %d, reader %v: got %v, want %v", name, use.token, use.reader, err, use.want)
			}
		}
	}
}
