// Package clitest has the helpers and fake stores that the tests of several subcommands use.
package clitest

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/connect"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/ownerid"
)

// Open returns an open store whose driver is s. It is closed when the test ends.
func Open(t *testing.T, s driver.Store) *connect.Store {
	t.Helper()
	return OpenWith(t, s, nil)
}

// OpenWith is like Open, but sets the client's options.
func OpenWith(t *testing.T, s driver.Store, o *holdfast.Options) *connect.Store {
	t.Helper()
	c, err := holdfast.New(s, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close(context.Background()) })
	return &connect.Store{Client: c}
}

// NewPrinter returns a printer and the text that it prints.
func NewPrinter() (*output.Printer, *strings.Builder) {
	stderr := new(strings.Builder)
	return output.NewPrinter(stderr), stderr
}

// Request asks for the lock "k" on behalf of a new client, which then does nothing more.
func Request(t *testing.T, s driver.Store, kind driver.Kind) {
	t.Helper()
	r := driver.Request{
		Name: "k", Kind: kind, Owner: ownerid.NewClientID() + ":1", TTL: time.Hour,
		Queue: true, Fair: true, NotAfter: time.Now().Add(time.Minute),
	}
	_, err := s.Try(t.Context(), r)
	if _, busy := errors.AsType[*driver.Busy](err); err != nil && !busy {
		t.Fatal(err)
	}
}

// ErrorText returns the text of err, or "" for nil.
func ErrorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}
