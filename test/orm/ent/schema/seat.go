// Package schema describes the tests' table to ent.
package schema

import (
	"entgo.io/ent"
	"entgo.io/ent/schema/field"
)

// A Seat is a row of the table seats.
type Seat struct{ ent.Schema }

// Fields returns the columns besides id.
func (Seat) Fields() []ent.Field { return []ent.Field{field.Int("number")} }
