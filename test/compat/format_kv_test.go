//go:build linux || darwin || freebsd

package compat

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"
)

const kvLacks = "local-handoff revoke-notice"

// kvFormat is a store on conditional writes. Its fixture lists the documents.
type kvFormat struct{ kvServer }

type kvServer interface {
	documents(t *testing.T) []document
	create(t *testing.T, d document)
	replaceRecord(t *testing.T, d document)
}

// A document is a Lease, an object or a MongoDB document.
type document struct {
	Key, Record string
	Envelope    json.RawMessage `json:",omitempty"` // what the server stores around the record
}

// editNumbers changes the fields of the record that match a pattern, and keeps all other bytes.
func (d *document) editNumbers(t *testing.T, fields string, edit func(int64) int64) {
	d.Record = regexp.MustCompile(`"(`+fields+`)":[1-9]\d*`).ReplaceAllStringFunc(d.Record, func(field string) string {
		name, number, _ := strings.Cut(field, ":")
		return fmt.Sprint(name, ":", edit(parseInt(t, number)))
	})
}

// These stores have no floor. They keep a record until the clock has passed its token.
func (s kvFormat) raiseFloor(t *testing.T) { s.raiseCounter(t, purgedName, tokenBase) }

func (s kvFormat) raiseCounter(t *testing.T, name string, token int64) {
	for _, d := range s.documents(t) {
		if strings.Contains(d.Record, `"name":"`+name+`"`) {
			d.editNumbers(t, "token", func(int64) int64 { return token })
			s.replaceRecord(t, d)
		}
	}
}

func (s kvFormat) dump(t *testing.T, f *fixture) { f.Documents = s.documents(t) }

func (s kvFormat) restore(t *testing.T, f fixture) {
	for _, d := range f.Documents {
		s.create(t, d.restored(t, f))
	}
}

func (d document) restored(t *testing.T, f fixture) document {
	shift, extended := f.age().Microseconds(), "end"
	if strings.Contains(d.Record, waitsPrefix) {
		extended = "end|written"
	}
	d.editNumbers(t, "written|since|end", func(at int64) int64 { return at + shift })
	d.editNumbers(t, extended, func(at int64) int64 { return at + ticketLife.Microseconds() })
	d.editNumbers(t, "ttl", func(ttl int64) int64 { return max(ttl, int64(ticketLife)) })
	return d
}

func (kvFormat) resume(*testing.T, fixture) {}
