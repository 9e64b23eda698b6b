package integration

import (
	"errors"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// Ping fails with the cause whenever an acquire would. Open succeeds, so that an operator
// can still look at the locks.
func TestPingWhenLocksAreRefused(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		command, param string
		want           error
		cause          string
	}{
		{"CONFIG SET maxmemory 1", "replicas=0", holdfast.ErrRefused, "maxmemory"},
		{"CONFIG SET min-replicas-to-write 1", "replicas=0", holdfast.ErrRefused, "min-replicas-to-write"},
		{"ACL SETUSER default -set", "replicas=0", holdfast.ErrRefused, "permissions"},
		{"PING", "replicas=1", holdfast.ErrNotReplicated, "0 of 1"},
	} {
		t.Run(tt.cause, func(t *testing.T) {
			t.Parallel()
			e := newEnv(t, redistest.Start(t, redistest.Spec{}), redisstore.HashLayout)
			e.noError(nil, e.open().Ping(t.Context()))
			if e.Do("DBSIZE") != int64(0) {
				t.Error("Ping has written a key")
			}
			e.Do(commandArgs(tt.command)...)
			c := e.open(tt.param)
			if err := c.Ping(t.Context()); !errors.Is(err, tt.want) || !strings.Contains(err.Error(), tt.cause) {
				t.Errorf("Ping: %v, want %v containing %q", err, tt.want, tt.cause)
			}
			e.noError(c.Holders(t.Context()))
		})
	}
}

func TestOpenQuorumWithFullServers(t *testing.T) {
	t.Parallel()
	a, b, c := redistest.Start(t, redistest.Spec{}), redistest.Start(t, redistest.Spec{}), redistest.Start(t, redistest.Spec{})
	url := "redlock://" + a.Addr() + "," + b.Addr() + "," + c.Addr()
	operator := mustOpen(t, url, &holdfast.Options{NoPing: true})
	defer operator.Close(canceledContext())
	if err := operator.Init(t.Context(), &holdfast.InitOptions{NewQuorum: true}); err != nil {
		t.Fatal(err)
	}
	a.Do("CONFIG", "SET", "maxmemory", "1")
	b.Do("CONFIG", "SET", "maxmemory", "1")
	if err := openURL(t, url).Ping(t.Context()); !errors.Is(err, holdfast.ErrRefused) {
		t.Errorf("Ping: %v, want ErrRefused", err)
	}
}
