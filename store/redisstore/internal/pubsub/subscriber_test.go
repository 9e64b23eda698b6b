package pubsub

import (
	"context"
	"crypto/rand"
	"fmt"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// The subscriber stops dialing an unreachable server after its last user has left.
func TestStopsReconnectingWithoutUsers(t *testing.T) {
	t.Parallel()
	dialing, left := make(chan struct{}), make(chan struct{})
	signalDial := sync.OnceFunc(func() { close(dialing) })
	rdb := redis.NewClient(&redis.Options{
		MaxRetries: -1, DialerRetries: 1,
		Dialer: func(context.Context, string, string) (net.Conn, error) {
			signalDial()
			<-left
			return nil, &net.OpError{Op: "dial", Err: os.ErrDeadlineExceeded}
		},
	})
	defer rdb.Close()
	tasks := task.NewGroup()
	s := New(transport.New(rdb, tasks, transport.Config{}), tasks, func(error) {})
	defer s.Close()
	defer tasks.Stop()
	topic, _ := s.Join("channel", Global)
	testutil.Receive(t, "the first dial", dialing)
	s.Leave(topic)
	close(left)
	testutil.Eventually(t, "the topic and the connection are removed", func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		return len(s.topics) == 0 && len(s.conns) == 0
	})
}

// A new topic gets its messages, whether it comes before, while or after the connection is retired.
func TestUnusedConnectionIsClosedQuietly(t *testing.T) {
	t.Parallel()
	server, channel := redistest.Shared(t), rand.Text()
	rdb, tasks := redis.NewClient(&redis.Options{Addr: server.Addr()}), task.NewGroup()
	defer rdb.Close()
	s := New(transport.New(rdb, tasks, transport.Config{}), tasks, func(err error) { t.Errorf("the state changed: %v", err) })
	const maxUnused = 10 * time.Millisecond
	s.CloseUnusedAfter(maxUnused)
	defer s.Close()
	defer tasks.Stop()
	for i := range 8 {
		channel := fmt.Sprint(channel, i)
		topic, _ := s.Join(channel, Global)
		testutil.Eventually(t, "the subscription is confirmed", func() bool { return s.Cursor(channel) != nil })
		time.Sleep(2 * maxUnused)
		cursor := s.Cursor(channel)
		if n := server.Do("PUBLISH", channel, "released"); n != int64(1) {
			t.Fatalf("a silent topic has %v subscribers, want 1", n)
		}
		testutil.Eventually(t, "the message arrives", func() bool { return s.Cursor(channel) != cursor })
		s.Leave(topic)
		s.Acquired(channel) // ends the subscription at once
		time.Sleep(time.Duration(i) * maxUnused / 4)
	}
	s.mu.Lock()
	clear(s.acquired) // It would keep the writer for idleTimeout.
	s.mu.Unlock()
	s.wakeWriter()
	testutil.Eventually(t, "the connection and the writer are gone", func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		return rdb.PoolStats().PubSubStats.Active == 0 && !s.started
	})
	tasks.Wait()
}

// A demoted master keeps its subscribers, but a release skips the waiters that the new one does not count.
func TestUnusedSubscriptionFollowsClusterFailover(t *testing.T) {
	t.Parallel()
	old, promoted := redistest.Start(t, redistest.Spec{}), redistest.Start(t, redistest.Spec{})
	var master atomic.Pointer[redistest.Server]
	master.Store(old)
	rdb := redis.NewClusterClient(&redis.ClusterOptions{ClusterSlots: func(context.Context) ([]redis.ClusterSlot, error) {
		return []redis.ClusterSlot{{End: 16383, Nodes: []redis.ClusterNode{{Addr: master.Load().Addr()}}}}, nil
	}})
	defer rdb.Close()
	tasks := task.NewGroup()
	s := New(transport.New(rdb, tasks, transport.Config{OnClusterChange: func() {}}), tasks, func(error) {})
	defer s.Close()
	defer tasks.Stop()
	await := func(channel string) {
		testutil.Eventually(t, "the master has the channel "+channel, func() bool {
			return master.Load().Do("PUBSUB", "NUMSUB", channel).([]any)[1] == int64(1)
		})
	}
	s.Join("used", Global)
	unused, _ := s.Join("unused", Global)
	await("used")
	await("unused")
	s.Leave(unused)

	master.Store(promoted)
	if _, err := s.transport.Masters(t.Context(), time.Minute); err != nil { // reloads the slot map
		t.Fatal(err)
	}
	s.Reroute()
	await("used")
	s.Join("unused", Global)
	await("unused")
}
