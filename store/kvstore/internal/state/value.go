package state

import (
	"bytes"

	"github.com/holdfast-go/holdfast/driver"
)

// A Value is the stored form of a driver.Value.
type Value struct {
	Version int64  `json:"version"`
	Data    []byte `json:"data"`
	Written Time   `json:"written"`
	End     Time   `json:"end,omitempty"` // 0 means never
}

func (v Value) live(now Time) bool { return v.Version != 0 && (v.End == 0 || now < v.End) }

// Get is driver.ValueStore.Get.
func (tx *Tx) Get() driver.Value {
	v := driver.Value{Name: tx.Name, Version: tx.Value.Version, Data: bytes.Clone(tx.Value.Data)}
	if v.Version != 0 {
		v.Age = max(0, tx.Now.roughEarliest().Sub(tx.Value.Written))
	}
	return v
}

// Put is driver.ValueStore.Put, once the caller has checked p.IfAtMost. It keeps p.Data.
func (tx *Tx) Put(p driver.Put) driver.Value {
	tx.Value = Value{Version: p.Version, Data: p.Data, Written: tx.Now.roughLatest()}
	if p.TTL > 0 {
		tx.Value.End = tx.Now.Latest.Add(Skew + p.TTL)
	}
	tx.Changes++
	return tx.Get()
}
