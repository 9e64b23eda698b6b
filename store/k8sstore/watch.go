package k8sstore

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/kvstore"
)

const (
	watchLimit = 5 * time.Minute // ends a stream that has died unnoticed
	maxEvent   = 4 << 20
)

// Watch sends no resourceVersion, so the server starts with the present Lease.
func (b *backend) Watch(ctx context.Context, key string, changed func(kvstore.Item)) error {
	limited, cancel := context.WithTimeout(ctx, watchLimit)
	defer cancel()
	resp, err := b.api.Open(limited, http.MethodGet, b.leases()+"?watch=true&fieldSelector=metadata.name%3D"+key, nil)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	stream := &io.LimitedReader{R: resp.Body}
	for events := json.NewDecoder(stream); ; {
		var event struct {
			Type   string
			Object lease
		}
		stream.N = maxEvent
		if err := events.Decode(&event); err != nil {
			return fmt.Errorf("%w: the watch ended: %w", driver.ErrUnavailable, cmp.Or(ctx.Err(), err))
		}
		switch event.Type {
		case "ADDED", "MODIFIED":
			item, err := event.Object.item(key, time.Time{})
			if err != nil {
				return err
			}
			changed(item)
		case "DELETED":
			changed(kvstore.Item{Key: key})
		case "ERROR":
			return fmt.Errorf("%w: the server ended the watch", driver.ErrUnavailable)
		}
	}
}
