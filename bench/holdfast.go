package main

import (
	"context"
	"strings"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

func holdfastContestants() []contestant {
	return []contestant{
		{
			name: "holdfast", workloads: "W1 W2 W4 W5 W6",
			description: "Holdfast with default options",
			open:        openHoldfast(""),
		},
		{
			name: "holdfast-string", workloads: "W4 W6",
			description: "Holdfast with layout=string, where waiters also poll because other libraries publish no releases",
			open:        openHoldfast("?layout=string"),
		},
		{
			name: "holdfast-quorum", workloads: "W7 W8 W9 W10",
			description: "Holdfast on a quorum, with default options except quarantine=off because the servers are new",
			open:        openQuorum,
		},
		{
			name: "holdfast-whole", workloads: "W8 W9",
			description:  "holdfast-quorum with all five servers up",
			allServersUp: true, open: openQuorum,
		},
	}
}

type holdfastLocker struct {
	client  *holdfast.Client
	options holdfast.MutexOptions
}

func openHoldfast(query string) func(context.Context, settings) (locker, error) {
	return func(ctx context.Context, s settings) (locker, error) {
		c, err := redisstore.Open(ctx, "redis://"+s.Addr+query, nil)
		if err != nil {
			return nil, err
		}
		return &holdfastLocker{c, holdfast.MutexOptions{TTL: s.TTL}}, nil
	}
}

func openQuorum(ctx context.Context, s settings) (locker, error) {
	c, err := redisstore.Open(ctx, "redlock://"+strings.Join(s.Addrs, ",")+"?quarantine=off", nil)
	if err != nil {
		return nil, err
	}
	return &holdfastLocker{c, holdfast.MutexOptions{TTL: s.TTL}}, nil
}

func (h *holdfastLocker) Lock(ctx context.Context, name string) (func() error, error) {
	lease, err := h.client.Mutex(name, &h.options).Lock(ctx)
	if err != nil {
		return nil, err
	}
	return lease.Unlock, nil
}

func (h *holdfastLocker) Close() error { return h.client.Close(context.Background()) }
