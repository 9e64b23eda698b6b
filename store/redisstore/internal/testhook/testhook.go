// Package testhook gives tests in other packages access to the internals of a Store.
package testhook

import (
	"context"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/store/redisstore"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/testhook/bridge"
)

// MaxInFlight is the number of concurrent requests per server.
const MaxInFlight = 3

var Connect = bridge.Connect.(func(url string) (redis.UniversalClient, *redisstore.Options, error))

var OpenStore = bridge.OpenStore.(func(ctx context.Context, url string, o holdfast.Options) (*holdfast.Client, *redisstore.Store, error))

var MakeRecordDue = bridge.MakeRecordDue.(func(s *redisstore.Store))

var QueuedCalls = bridge.QueuedCalls.(func(s *redisstore.Store) int)

var AgeMasterState = bridge.AgeMasterState.(func(s *redisstore.Store, d time.Duration))

var PauseRegistry = bridge.PauseRegistry.(func(s *redisstore.Store))

var AgeLastReply = bridge.AgeLastReply.(func(s *redisstore.Store, d time.Duration))

var ScriptSHAs = bridge.ScriptSHAs.(func(l redisstore.Layout) (acquire, renew, release string))
