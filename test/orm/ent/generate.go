// Package ent is a client that go generate derives from package schema.
package ent

//go:generate go tool ent generate --feature sql/execquery ./schema
