package holdfast

import (
	"context"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/access"
	"github.com/holdfast-go/holdfast/internal/deadlock"
	"github.com/holdfast-go/holdfast/internal/engine"
	"github.com/holdfast-go/holdfast/internal/record"
)

// Package admin reaches these fields of Client and Options with access.Of.
type (
	insideField = access.Field[inside]
	agentField  = access.Field[deadlock.Agent]
)

// inside is what package admin needs of a client.
type inside struct {
	Store   driver.Store
	Engine  *engine.Engine
	Records *record.Store

	client *Client
}

func (in *inside) Host() string {
	host, _ := in.client.hostAndPID()
	return host
}

func (in *inside) Wrap(ctx context.Context, op, name string, err error) error {
	return wrapContext(ctx, op, name, err)
}

func (in *inside) Leader(r record.Record) Leader   { return in.client.newLeader(r) }
func (in *inside) RunInfo(r record.Record) RunInfo { return newRunInfo(r) }
func (in *inside) Holder(h driver.Holding) Holder  { return newHolder(h) }

func (in *inside) List(ctx context.Context) (holders []Holder, gaps driver.Listing, err error) {
	return in.client.list(ctx)
}

func (in *inside) Inspect(ctx context.Context, name string) ([]driver.Holding, error) {
	return in.client.inspectName(ctx, name)
}

func (in *inside) Break(ctx context.Context, h driver.Holding, o *RevokeOptions) error {
	return in.client.breakHold(ctx, h, o)
}
