// Package demo runs the workers of "holdfast serve --demo", which imitate the services of a
// small shop on one memory store.
package demo

import (
	"context"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// A Demo is a memory store and the workers that use it.
type Demo struct {
	// Client is for inspecting the store. It holds no locks.
	Client *holdfast.Client

	store   *memstore.Server
	clients []*holdfast.Client
	cancel  context.CancelFunc
	running sync.WaitGroup
}

// Start starts the workers. They run until Close.
func Start() (_ *Demo, err error) {
	ctx, cancel := context.WithCancel(context.Background())
	d := &Demo{store: memstore.NewServer(), cancel: cancel}
	if d.Client, err = d.newClient("console"); err != nil {
		return nil, err
	}
	for _, t := range teams {
		if err := d.start(ctx, t); err != nil {
			return nil, err
		}
	}
	return d, nil
}

// Close stops the workers and closes all clients.
func (d *Demo) Close() {
	d.cancel()
	d.running.Wait()
	for _, c := range d.clients {
		_ = c.Close(context.Background()) // The store ends with its clients.
	}
}

func (d *Demo) newClient(label string) (*holdfast.Client, error) {
	c, err := memstore.New(d.store, &memstore.Options{Client: holdfast.Options{Label: label}})
	if err == nil {
		d.clients = append(d.clients, c)
	}
	return c, err
}

// start gives each worker of t a client, and repeats the team's jobs until ctx is done.
func (d *Demo) start(ctx context.Context, t team) error {
	var jobs []func()
	for _, w := range t.workers {
		c, err := d.newClient(w.label)
		if err != nil {
			return err
		}
		// A job fails if it is revoked, and then runs again like any other.
		jobs = append(jobs, func() { _ = w.job(ctx, c) })
	}
	if t.together {
		jobs = []func(){all(jobs)}
	}
	for _, job := range jobs {
		d.running.Go(func() {
			for ctx.Err() == nil {
				job()
				_ = spend(ctx, t.pause)
			}
		})
	}
	return nil
}

// all returns a function that runs the jobs concurrently and waits for them.
func all(jobs []func()) func() {
	return func() {
		var running sync.WaitGroup
		for _, job := range jobs {
			running.Go(job)
		}
		running.Wait()
	}
}

// spend waits for d, give or take a quarter, or until ctx is done.
func spend(ctx context.Context, d time.Duration) error {
	backoff.Sleep(ctx, d*3/4+rand.N(d/2))
	return context.Cause(ctx)
}
