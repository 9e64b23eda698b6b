package kubeconfig

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/internal/httpcall"
)

const (
	rereadInterval = time.Minute // of files
	pluginPause    = time.Second // the least time between two runs of a plugin
)

// Access is what a request needs.
type Access struct {
	HTTP      *httpcall.Client
	Token     string // empty if there is none
	Insecure  bool   // the server's certificate is not verified
	FromFiles bool   // reading them again runs no plugin
	OIDC      bool   // only kubectl can renew the token
}

// A Source keeps credentials current. It fetches them in the background and ahead of their
// expiry, so that requests neither wait for a plugin nor end it with their deadlines.
type Source struct {
	config *Config // belongs to the running fetch
	tasks  *task.Group

	mu       sync.Mutex
	access   Access
	good     credentials   // the latest that could be used
	err      error         // of the latest fetch
	fetching chan struct{} // closed when the running fetch ends; nil without one
	pause    time.Time     // no fetch starts before this
	timer    *time.Timer
}

// Open waits for the first credentials. It sends no request.
func Open(ctx context.Context, c *Config) (*Source, error) {
	s := &Source{config: c, tasks: task.NewGroup()}
	if _, err := s.Replace(ctx, Access{}); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// Borrow returns the Source for an HTTP client that adds its own credentials.
func Borrow(c *http.Client) *Source {
	s := &Source{access: Access{HTTP: httpcall.New(c, httpcall.Settings{})}, tasks: task.NewGroup()}
	s.tasks.Stop() // There is nothing to fetch.
	return s
}

// Current returns the latest credentials. Only the server can tell whether they have expired.
func (s *Source) Current() Access {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.access
}

// Replace looks for other credentials than those that failed, and returns the latest.
func (s *Source) Replace(ctx context.Context, failed Access) (Access, error) {
	if now := s.Current(); now != failed {
		return now, nil
	}
	if done := s.start(); done != nil {
		select {
		case <-done:
		case <-ctx.Done():
			return failed, fmt.Errorf("%w: still waiting for the kubeconfig's credentials: %w", driver.ErrUnavailable, ctx.Err())
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.access, s.err
}

// start begins a fetch if it may, and returns the channel of the running one, or nil.
func (s *Source) start() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.fetching == nil && !time.Now().Before(s.pause) && s.tasks.Go(s.fetch) {
		s.fetching = make(chan struct{})
	}
	return s.fetching
}

func (s *Source) fetch() {
	if s.Current() != (Access{}) {
		s.config.reload()
	}
	cr, err := s.config.fetch(s.tasks.Context())
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err = err; err == nil {
		s.err = s.use(cr)
	}
	close(s.fetching)
	s.fetching = nil
	s.schedule()
}

// use switches to cr. A connection keeps its certificate, and the server checks that for each
// request, so a new certificate needs a new transport.
func (s *Source) use(cr credentials) error {
	if old := s.access.HTTP; old == nil || cr.connection != s.good.connection {
		t, err := cr.transport()
		if err != nil {
			return err
		}
		httpcall.CloseWith(s.tasks.Context(), t)
		s.access.HTTP = httpcall.Own(t, httpcall.Settings{
			CA: "the kubeconfig's certificate-authority", ServerName: "the kubeconfig's tls-server-name", Cert: "the kubeconfig's client-certificate",
		})
		if old != nil {
			old.CloseIdle()
		}
	}
	s.good, s.access.Token, s.access.Insecure = cr, cr.token, cr.insecure
	s.access.FromFiles, s.access.OIDC = s.config.plugin() == nil, s.config.entry.user.Provider.Name == "oidc"
	return nil
}

// schedule sets the time of the next fetch. A plugin runs again after half of the time left,
// because it may fail, or print a cached token until that has almost expired.
func (s *Source) schedule() {
	if s.timer != nil {
		s.timer.Stop()
	}
	wait := rereadInterval
	if s.config.plugin() != nil {
		s.pause = time.Now().Add(pluginPause)
		left := time.Until(s.good.expires)
		if left <= 0 {
			return // The next 401 runs it.
		}
		wait = max(left/2, pluginPause)
	}
	s.timer = time.AfterFunc(wait, func() { s.start() })
}

// Close ends a running plugin and all connections.
func (s *Source) Close() {
	s.tasks.Stop()
	s.tasks.Wait()
	if s.timer != nil {
		s.timer.Stop()
	}
}
