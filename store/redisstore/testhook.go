package redisstore

import (
	"context"
	"errors"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/queue"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/registry"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/testhook/bridge"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// The integration tests are in another package and cannot use an export_test.go file.
func init() {
	bridge.Subscribe = func(store any, name string) {
		s := store.(*Store)
		s.subscriber.Join(s.keys.Channel(name), s.publishMode())
	}
	bridge.PauseKeeper = func(store any) { store.(*Store).keeper.Paused.Store(true) }
	bridge.Parts = func(store any) (*transport.Transport, *registry.Registry, *queue.Client) {
		s := store.(*Store)
		return s.transport, s.registry, s.queue
	}
	bridge.Connect = func(url string) (dial.Client, any, error) {
		config, opts, err := parseURL(url)
		if err != nil {
			return nil, nil, err
		}
		rdb, master := config.NewClient(config.Params.Timeout, task.NewGroup())
		if master != nil {
			return nil, nil, errors.New("a client for Sentinel needs its store")
		}
		return rdb, &opts, nil
	}
	bridge.NewStore = func(url string) (any, error) {
		config, opts, err := parseURL(url)
		if err != nil {
			return nil, err
		}
		return newURLStore(config, opts), nil
	}
	bridge.Open = func(ctx context.Context, url string, o holdfast.Options) (*holdfast.Client, any, error) {
		config, opts, err := parseURL(url)
		if err != nil {
			return nil, nil, err
		}
		opts.Client = o
		s := newURLStore(config, opts)
		c, err := s.connect(ctx)
		return c, s, err
	}
}
