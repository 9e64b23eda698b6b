package integration

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// Lock reports a server at maxmemory without first retrying for a TTL.
func TestRedisAtMaxmemory(t *testing.T) {
	server := redistest.Start(t, redistest.Spec{})
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute) // only detects a hang
	defer cancel()
	c, err := redisstore.Open(ctx, "redis://"+server.Addr(), &holdfast.Options{Timeout: 30 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(ctx)
	server.Do("CONFIG", "SET", "maxmemory", "1")
	_, err = c.Mutex("k", &holdfast.MutexOptions{TTL: time.Hour}).Lock(ctx)
	if ctx.Err() != nil || !errors.Is(err, holdfast.ErrRefused) || !strings.Contains(fmt.Sprint(err), "maxmemory") {
		t.Errorf("Lock = %v with context error %v, want an early ErrRefused that names maxmemory", err, ctx.Err())
	}
}
