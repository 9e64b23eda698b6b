package locks

import (
	"context"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/store/internal/sqlstore/fakebackend"
)

func TestGetsShareAStatement(t *testing.T) {
	run(t, func(t *testing.T, s *Store, f *fakebackend.Backend) {
		for _, name := range []string{"first", "b", "a", "b"} {
			fakebackend.Start(t, time.Second, nil, func(ctx context.Context) error {
				_, err := s.Get(ctx, name)
				return err
			})
		}
		f.Want("get", time.Second, 1, 2)
	})
}
