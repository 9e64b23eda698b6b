package redisstore

import (
	"context"
	"os"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/testhook/bridge"
)

func init() {
	bridge.Connect = func(url string) (redis.UniversalClient, *Options, error) {
		set, err := parse(url, os.Getenv)
		if err != nil {
			return nil, nil, err
		}
		return set.client(set.options.Client.Timeout), &set.options, nil
	}
	bridge.OpenStore = func(ctx context.Context, url string, o holdfast.Options) (*holdfast.Client, *Store, error) {
		set, err := parse(url, os.Getenv)
		if err != nil {
			return nil, nil, err
		}
		opts := set.options
		opts.Client = o
		s, err := set.store(opts)
		if err != nil {
			return nil, nil, err
		}
		c, err := s.open(ctx)
		return c, s, err
	}
	bridge.MakeRecordDue = func(s *Store) {
		s.presence.mu.Lock()
		defer s.presence.mu.Unlock()
		s.presence.written = time.Time{}
	}
	bridge.QueuedCalls = func(s *Store) int {
		l := s.nodes.only.lanes
		l.mu.Lock()
		defer l.mu.Unlock()
		return len(l.waiting)
	}
	bridge.AgeMasterState = func(s *Store, d time.Duration) {
		s.nodes.mu.Lock()
		defer s.nodes.mu.Unlock()
		for _, n := range s.nodes.known {
			if r := n.reign.Load(); r != nil {
				older := *r
				older.since = older.since.Add(-d)
				n.reign.Store(&older)
			}
		}
	}
	bridge.PauseRegistry = func(s *Store) {
		s.presence.mu.Lock()
		defer s.presence.mu.Unlock()
		s.presence.awake = true
	}
	bridge.AgeLastReply = func(s *Store, d time.Duration) {
		c := &s.nodes.only.clock
		c.mu.Lock()
		defer c.mu.Unlock()
		c.sure = c.sure.Add(-d)
	}
	bridge.ScriptSHAs = func(l Layout) (acquire, renew, release string) {
		s := layouts[l]
		return s.acquire.sha, s.renew.sha, s.release.sha
	}
}
