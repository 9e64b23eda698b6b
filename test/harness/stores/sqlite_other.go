//go:build !unix

package stores

import "testing"

func lockWriters(testing.TB, string) (unlock func() error) { return func() error { return nil } }
