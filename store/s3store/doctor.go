package s3store

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testlock"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
	"github.com/holdfast-go/holdfast/store/kvstore"
)

// Diagnose implements kvstore.Doctor. It writes only scratch objects.
func (b *backend) Diagnose(ctx context.Context) ([]driver.Finding, error) {
	if _, err := b.Get(ctx, b.probeKey("race")); err != nil {
		return nil, err
	}
	var rules lifecycle
	_, rules.err = b.readBucket(ctx, url.Values{"lifecycle": {""}}, &rules)
	findings := []driver.Finding{
		b.diagnoseConditions(ctx), b.diagnoseAtomicity(ctx), b.diagnoseCleanup(ctx),
		b.diagnoseLifecycle(rules), b.diagnoseVersioning(ctx, rules),
	}
	if _, err := b.Get(ctx, b.Key(kvstore.Locks, testlock.Name)); errors.Is(err, errDenied) {
		findings = append(findings, storeutil.NamedRightsFinding())
	}
	return append(findings, b.diagnoseRetention(ctx)...), nil
}

// diagnoseRetention reports only a rule that it can read, because most servers have no Object Lock.
func (b *backend) diagnoseRetention(ctx context.Context) []driver.Finding {
	var lock struct {
		Mode string `xml:"Rule>DefaultRetention>Mode"`
	}
	if _, err := b.readBucket(ctx, url.Values{"object-lock": {""}}, &lock); err != nil || lock.Mode == "" {
		return nil
	}
	return []driver.Finding{{
		Check: "retention", Severity: driver.Warning, Found: "Object Lock retains every version of an object",
		Risk:   "Each renewal adds a version that costs money and cannot be deleted until its retention ends.",
		Remedy: "Use long TTLs, or move all clients to a bucket without a default retention.",
	}}
}

// passed returns the finding of a check that found nothing wrong, or that err prevented.
func passed(check, found string, err error) driver.Finding {
	if err != nil {
		return driver.Finding{Check: check, Severity: driver.Unchecked, Found: err.Error()}
	}
	return driver.Finding{Check: check, Severity: driver.Fine, Found: found}
}

func badServer(check, found, risk string) driver.Finding {
	return driver.Finding{Check: check, Severity: driver.Critical, Found: found, Risk: risk, Remedy: "Move all clients to a service that has atomic conditional writes, or to another store."}
}

func (b *backend) diagnoseConditions(ctx context.Context) driver.Finding {
	err := b.matches(ctx)
	if errors.Is(err, errNoConditions) {
		return badServer("conditions", err.Error(), "Holdfast grants no lock there.")
	}
	return passed("conditions", "the server honors If-Match and If-None-Match", err)
}

// diagnoseAtomicity lets writers race for one version. Another doctor may win a round.
func (b *backend) diagnoseAtomicity(ctx context.Context) driver.Finding {
	const check, rounds, writers = "atomicity", 3, 6
	var last kvstore.Item
	start := time.Now()
	for round := 0; ; round++ {
		old, err := b.Get(ctx, b.probeKey("race"))
		switch {
		case err == nil && round > 0 && bytes.Equal(old.Data, last.Data):
			return badServer(check, "an object stayed the same after writes whose condition held", "Locks cannot be renewed or released.")
		case err != nil || round == rounds || round > 0 && time.Since(start) > 2*time.Second:
			return passed(check, fmt.Sprintf("only one of %d concurrent writers won", writers), err)
		}
		switch winners, err := b.race(ctx, old, writers); {
		case winners > 1:
			return badServer(check, fmt.Sprintf("%d concurrent writers replaced the same version", winners), "Two clients can hold one lock, with the same token.")
		case winners == 1 && errors.Is(err, context.DeadlineExceeded):
			return driver.Finding{
				Check: check, Severity: driver.Warning, Found: "one concurrent writer won, but others got no reply in time",
				Risk:   "Contended locks are slow, and a holder with a short TTL can miss its renewals.",
				Remedy: "Keep TTLs at 30 s or more and contenders few.",
			}
		case err != nil:
			return passed(check, "", err)
		}
		last = old
	}
}

// race counts the writers that replaced old. A write that was repeated reports a conflict with
// itself, so the object's content also counts.
func (b *backend) race(ctx context.Context, old kvstore.Item, writers int) (winners int, err error) {
	data, results := make([][]byte, writers), make([]error, writers)
	var wg sync.WaitGroup
	for i := range results {
		data[i] = fmt.Appendf(nil, `{"holdfast":%q}`, rand.Text())
		wg.Go(func() { _, results[i] = b.Put(ctx, kvstore.Write{Old: old, Data: data[i]}) })
	}
	wg.Wait()
	now, err := b.Get(ctx, old.Key)
	for i, result := range results {
		switch {
		case result == nil, bytes.Equal(now.Data, data[i]):
			winners++
		case !errors.Is(result, kvstore.ErrConflict):
			err = result
		}
	}
	return winners, err
}

func (b *backend) diagnoseCleanup(ctx context.Context) driver.Finding {
	err := b.form.Load().deletes(ctx)
	if errors.Is(err, errors.ErrUnsupported) {
		return passed("cleanup", "idle records are kept, which is safe: "+err.Error(), nil)
	}
	return passed("cleanup", "idle records can be deleted safely", err)
}

type lifecycle struct {
	Rules []rule `xml:"Rule"`
	err   error
}

type rule struct {
	Status, Prefix string
	Filter         struct {
		filter
		And filter
	}
	Expiration struct {
		Days int
		Date string
	}
	Transition, NoncurrentVersionExpiration *struct{}
}

type filter struct {
	Prefix                string
	Tag                   struct{ Key, Value string }
	ObjectSizeGreaterThan int64
}

// reaches reports whether a rule can apply to a record under prefix.
func (r rule) reaches(prefix string, tags url.Values) bool {
	tag := cmp.Or(r.Filter.Tag, r.Filter.And.Tag)
	f, and := r.Filter.filter, r.Filter.And
	if r.Status != "Enabled" || tag.Key != "" && (!tags.Has(tag.Key) || tags.Get(tag.Key) != tag.Value) || f.ObjectSizeGreaterThan+and.ObjectSizeGreaterThan >= kvstore.MaxRecordBytes {
		return false
	}
	own := r.Prefix + f.Prefix + and.Prefix // a rule has at most one
	overlaps := func(space kvstore.Space) bool {
		folder := prefix + string(space) + "/"
		return strings.HasPrefix(folder, own) || strings.HasPrefix(own, folder)
	}
	return overlaps(kvstore.Locks) || overlaps(kvstore.Values)
}

func (b *backend) diagnoseLifecycle(l lifecycle) driver.Finding {
	f := passed("lifecycle", "no lifecycle rule deletes or moves records", l.err)
	for _, r := range l.Rules {
		switch {
		case !r.reaches(b.prefix, b.object.tags()):
			continue
		case r.Expiration.Days > 0 || r.Expiration.Date != "":
			f.Severity, f.Found = driver.Critical, "a lifecycle rule deletes records"
			f.Risk = "A lock with a long TTL can get a second holder, and jobs forget their last run."
		case r.Transition != nil && f.Severity != driver.Critical:
			f.Severity, f.Found = driver.Warning, "a lifecycle rule moves records to another storage class"
			f.Risk = "A name whose record is archived cannot be used."
		default:
			continue
		}
		f.Remedy = "Limit the rule to other prefixes."
	}
	return f
}

func (b *backend) diagnoseVersioning(ctx context.Context, l lifecycle) driver.Finding {
	var versioning struct{ Status string }
	if _, err := b.readBucket(ctx, url.Values{"versioning": {""}}, &versioning); err != nil || versioning.Status != "Enabled" {
		return passed("versioning", "the bucket keeps no old versions", err)
	}
	if errors.Is(l.err, driver.ErrUnavailable) || errors.Is(l.err, driver.ErrUnknown) || errors.Is(l.err, driver.ErrTemporary) {
		return passed("versioning", "", fmt.Errorf("cannot check whether a lifecycle rule removes the bucket's old versions: %w", l.err))
	}
	for _, r := range l.Rules {
		if r.reaches(b.prefix, b.object.tags()) && r.NoncurrentVersionExpiration != nil {
			return passed("versioning", "a lifecycle rule removes old versions", nil)
		}
	}
	return driver.Finding{
		Check: "versioning", Severity: driver.Warning, Found: "the bucket keeps old versions",
		Risk:   "Each renewal adds a version. They cost money, and a server may slow down or refuse writes when an object has very many.",
		Remedy: "Add a lifecycle rule with only NoncurrentVersionExpiration.",
	}
}
