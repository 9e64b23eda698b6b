// Package bridge passes unexported parts of package redisstore to package testhook.
// Package redisstore sets the variables, so its own types appear here as any.
package bridge

import (
	"context"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/queue"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/registry"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

var (
	// Subscribe subscribes a *redisstore.Store to the releases of a lock.
	Subscribe func(store any, name string)
	// Parts returns the components of a *redisstore.Store.
	Parts func(store any) (*transport.Transport, *registry.Registry, *queue.Client)
	// Connect returns the client and the *redisstore.Options for a URL.
	Connect func(url string) (dial.Client, any, error)
	// NewStore returns the *redisstore.Store for a URL.
	NewStore func(url string) (any, error)
	// Open returns a connected client and its *redisstore.Store.
	Open func(ctx context.Context, url string, o holdfast.Options) (*holdfast.Client, any, error)
)

// PauseKeeper stops the periodic rounds of a store's keeper.
var PauseKeeper func(store any)
