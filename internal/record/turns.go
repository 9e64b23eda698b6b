package record

import (
	"context"
	"sync"

	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// turnSet lets one goroutine at a time work on a name.
type turnSet struct {
	mu  sync.Mutex // guards all and turn.users
	all map[string]*turn
}

type turn struct {
	taken chan struct{} // capacity 1
	users int
}

// take waits for the name's turn, and returns the function that ends it.
func (s *turnSet) take(ctx context.Context, name string) (end func(), err error) {
	t := s.addUser(name, 1)
	select {
	case t.taken <- struct{}{}:
		return func() {
			<-t.taken
			s.addUser(name, -1)
		}, nil
	case <-ctx.Done():
		s.addUser(name, -1)
		return nil, lockerr.FromContext(ctx)
	}
}

func (s *turnSet) addUser(name string, n int) *turn {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.all[name] == nil {
		s.all[name] = &turn{taken: make(chan struct{}, 1)}
	}
	t := s.all[name]
	if t.users += n; t.users == 0 {
		delete(s.all, name)
	}
	return t
}
