package k8sstore

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/k8sstore/internal/api"
	"github.com/holdfast-go/holdfast/store/kvstore"
)

// The label and the annotations of a Lease.
const (
	domain      = "holdfast-go.github.io/"
	spaceLabel  = domain + "space"
	recordNote  = domain + "record"
	holderNote  = domain + "holder"  // the holderIdentity that Holdfast wrote; any other is foreign
	createdNote = domain + "created" // Holdfast created the Lease, and may delete it
)

const (
	microTime      = "2006-01-02T15:04:05.000000Z"
	maxLead        = 3 * time.Second // of renewTime over the server's clock
	defaultSeconds = 15              // for a foreign hold without a duration; client-go's usual one
)

// A lease is a Lease as it was read. The zero lease is an absent one.
type lease struct {
	Metadata struct {
		Name, UID, ResourceVersion string
		Labels, Annotations        map[string]string
		Finalizers                 []string
	}
	Spec struct {
		HolderIdentity, Strategy               string
		LeaseDurationSeconds, LeaseTransitions int32
		AcquireTime, RenewTime                 time.Time
	}
	raw []byte // includes the fields that are not listed above
}

func (l *lease) UnmarshalJSON(b []byte) error {
	type fields lease
	l.raw = bytes.Clone(b)
	return json.Unmarshal(b, (*fields)(l))
}

// leaseOf returns the Lease behind an item.
func leaseOf(item kvstore.Item) *lease {
	if l, ok := item.Private.(*lease); ok {
		return l
	}
	return &lease{}
}

func (l *lease) item(key string, now time.Time) (kvstore.Item, error) {
	m, s, space := l.Metadata, l.Spec, spaceOf(key)
	switch {
	case m.Name != key || m.UID == "" || m.ResourceVersion == "":
		return kvstore.Item{}, api.ErrNotKubernetes
	case s.Strategy != "":
		return kvstore.Item{}, fmt.Errorf("%w: the Lease %s is under coordinated leader election, so the cluster picks its holder; use another name", driver.ErrKind, key)
	case space == kvstore.Values && s.HolderIdentity != "":
		return kvstore.Item{}, fmt.Errorf("%w: another program holds the Lease %s; use another name", driver.ErrKind, key)
	}
	item := kvstore.Item{Key: key, Version: m.UID + "/" + m.ResourceVersion, Now: now, Private: l}
	if record, ok := m.Annotations[recordNote]; ok {
		item.Data = []byte(record)
	}
	if s.HolderIdentity != "" && s.HolderIdentity != m.Annotations[holderNote] {
		item.Foreign = &kvstore.Foreign{
			Owner:   s.HolderIdentity,
			Stamp:   fmt.Sprintln(s.HolderIdentity, s.AcquireTime.UnixMicro(), s.RenewTime.UnixMicro(), s.LeaseDurationSeconds, s.LeaseTransitions),
			TTL:     time.Duration(cmp.Or(s.LeaseDurationSeconds, defaultSeconds)) * time.Second,
			Renewed: s.RenewTime,
		}
	}
	return item, nil
}

// An object is a JSON object that is being edited.
type object map[string]any

// at returns the object in a field, which it adds if necessary.
func (o object) at(name string) object {
	child, ok := o[name].(map[string]any)
	if !ok {
		child = map[string]any{}
		o[name] = child
	}
	return child
}

// edit returns l with the changes of w. Without w.Data, it removes the record.
//
// The copied resourceVersion is the condition of the write. So is the uid, without which the
// server would create a deleted Lease again.
func (l *lease) edit(w kvstore.Write) object {
	o := object{"apiVersion": "coordination.k8s.io/v1", "kind": "Lease"}
	decoder := json.NewDecoder(bytes.NewReader(l.raw))
	decoder.UseNumber()
	_ = decoder.Decode(&o) // raw is empty, or has been decoded before
	meta := o.at("metadata")
	delete(meta, "managedFields") // The server keeps them.
	labels, notes := meta.at("labels"), meta.at("annotations")
	if w.Old.Version == "" {
		meta["name"], notes[createdNote] = w.Old.Key, "true"
	}
	labels[spaceLabel], notes[recordNote] = w.Space, string(w.Data)
	if w.Data == nil {
		delete(labels, spaceLabel)
		delete(notes, recordNote)
	}
	delete(notes, holderNote)
	switch spec := o.at("spec"); {
	case w.KeepForeign && w.Old.Foreign != nil:
	case w.Holder != nil:
		l.show(w.Holder, spec)
		notes[holderNote] = spec["holderIdentity"]
	case l.Spec.HolderIdentity != "":
		spec["holderIdentity"], spec["leaseDurationSeconds"] = "", 1 // as client-go releases
	}
	return o
}

// show writes a holder into spec.
//
// client-go counts the duration from when it first saw a spec, and compares times in whole
// seconds. So that it never sees the same spec twice, each write either moves renewTime into a
// later second or, if that would run too far ahead, raises leaseTransitions.
func (l *lease) show(h *kvstore.Holder, spec object) {
	identity := fmt.Sprintf("holdfast:%s:%d", h.Label, h.Token)
	renewed, transitions := h.Now, l.Spec.LeaseTransitions
	switch next := l.Spec.RenewTime.Truncate(time.Second).Add(time.Second); {
	case identity != l.Spec.HolderIdentity, next.Sub(h.Now) > maxLead:
		transitions = (transitions + 1) & math.MaxInt32
	case next.After(h.Now):
		renewed = next
	}
	spec["holderIdentity"], spec["leaseTransitions"] = identity, transitions
	spec["acquireTime"], spec["renewTime"] = h.Since.UTC().Format(microTime), renewed.UTC().Format(microTime)
	spec["leaseDurationSeconds"] = int32(min(max(math.Ceil(h.Left.Seconds()), 1), math.MaxInt32))
}
