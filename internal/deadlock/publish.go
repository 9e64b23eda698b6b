package deadlock

import (
	"cmp"
	"context"
	"reflect"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/ownerid"
)

// refreshAfter is the age at which an unchanged record is written again.
const refreshAfter = staleAfter / 3

// maxText limits the stored length of a label, so that one cannot fill a record.
const maxText = 200

// A publisher keeps a client's waits in the store.
type publisher struct {
	detector *Detector
	written  map[string]written // by the short ID of the holding client
}

// written is what a record has of this client.
type written struct {
	waits []Wait
	at    time.Time // zero if the write failed
}

// publish writes the records that have changed, and returns the stored form of each entry that
// holds something.
func (p *publisher) publish(ctx context.Context, entries []*entry) (map[*entry]*Wait, error) {
	stored, byOwner := make(map[*entry]*Wait), make(map[string][]Wait)
	for owner := range p.written {
		byOwner[owner] = nil
	}
	for _, e := range entries {
		holds, err := p.fingerprintsByOwner(ctx, e)
		if err != nil {
			return nil, err
		}
		for owner, fingerprints := range holds {
			w := p.detector.describe(e.call, fingerprints)
			if owner == w.Client {
				w.More = e.more
			}
			stored[e], byOwner[owner] = &w, append(byOwner[owner], w)
		}
	}
	var firstErr error
	for owner, waits := range byOwner {
		firstErr = cmp.Or(firstErr, p.write(ctx, owner, waits))
	}
	return stored, firstErr
}

func (p *publisher) write(ctx context.Context, owner string, waits []Wait) error {
	now := time.Now()
	if last := p.written[owner]; now.Sub(last.at) < refreshAfter && reflect.DeepEqual(last.waits, waits) {
		return nil
	}
	p.written[owner] = written{}
	var stamped []*Wait
	for _, w := range waits {
		w.Written = now.UnixMilli()
		stamped = append(stamped, &w)
	}
	if err := p.detector.store.write(ctx, owner, p.detector.cfg.Client.ID[:8], stamped); err != nil {
		return err
	}
	if p.written[owner] = (written{waits, now}); waits == nil {
		delete(p.written, owner)
	}
	return nil
}

// fingerprintsByOwner groups the holds of e by their clients.
func (p *publisher) fingerprintsByOwner(ctx context.Context, e *entry) (map[string][]string, error) {
	byOwner := make(map[string][]string)
	for _, h := range e.holds {
		owner, err := p.ownerOf(ctx, e.call, h)
		if err != nil {
			return nil, err
		}
		if owner != "" {
			byOwner[owner] = append(byOwner[owner], h.Fingerprint)
		}
	}
	return byOwner, nil
}

// ownerOf returns the short ID of the client that has h, or "" if the store does not have h.
func (p *publisher) ownerOf(ctx context.Context, c *call, h Hold) (string, error) {
	owner, known := c.owners[h.Fingerprint]
	if known || h.Owner != "" || driver.CheckName(h.Name) != nil {
		return cmp.Or(h.Owner, owner), nil
	}
	holds, err := p.detector.store.holdsOf(ctx, h.Name)
	if err != nil {
		return "", err
	}
	for _, held := range holds {
		if ownerid.Fingerprint(held.Owner) == h.Fingerprint {
			owner = ownerid.Short(held.Owner)
		}
	}
	c.owners[h.Fingerprint] = owner
	return owner, nil
}

func (d *Detector) describe(c *call, holds []string) Wait {
	cfg := d.cfg
	label := cfg.Client.Label
	return Wait{
		ID: c.id, Client: cfg.Client.ID[:8], Host: cfg.Client.Host, PID: cfg.Client.PID, Program: cfg.Client.Program,
		Label: strings.ToValidUTF8(label[:min(len(label), maxText)], ""),
		Name:  c.Key.Name, Kind: c.Key.Kind.String(), Permits: c.Permits, Limit: c.Capacity,
		Since: c.Since.UnixMilli(), Holds: holds, Breakable: cfg.Breakable, Seen: c.seen,
	}
}
