//go:build linux

package nesting

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/clitest"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	_ "github.com/holdfast-go/holdfast/store/redisstore"
)

// One server of three may still have a released hold, so it cannot confirm one.
func TestOuterLockNeedsQuorum(t *testing.T) {
	t.Parallel()
	var addrs []string
	for range 3 {
		addrs = append(addrs, redistest.Start(t, redistest.Spec{}).Addr())
	}
	open := func(addrs ...string) *holdfast.Client {
		c, err := holdfast.Open(t.Context(), "redlock://"+strings.Join(addrs, ",")+"?quarantine=off", &holdfast.Options{NoPing: true})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Close(context.Background()) })
		return c
	}
	all, one := open(addrs...), open(addrs[0], clitest.ClosedAddr(t), clitest.ClosedAddr(t))
	l, err := all.Mutex("job", nil).Lock(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	o := Lock{Name: l.Name(), Token: l.Token(), Owner: l.Fingerprint()}
	if _, ok, err := o.verify(t.Context(), all); !ok || err != nil {
		t.Errorf("verify with all servers = %v, %v; want true, nil", ok, err)
	}
	if _, ok, err := o.verify(t.Context(), one); ok || !errors.Is(err, holdfast.ErrNoQuorum) {
		t.Errorf("verify with one server = %v, %v; want false, ErrNoQuorum", ok, err)
	}
	if err := l.Unlock(); err != nil {
		t.Error(err)
	}
}
