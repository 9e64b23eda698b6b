// Package access lets Holdfast's own packages reach a field of a public type that programs cannot
// see. The command reads a client's store in this way, so Client needs no exported method for it.
package access

// A Field holds a T for the struct that embeds it under an unexported alias.
type Field[T any] struct{ value T }

func (f *Field[T]) address() *T { return &f.value }

// Of returns the address of the T in a struct that embeds a Field.
func Of[T any](s interface{ address() *T }) *T { return s.address() }
