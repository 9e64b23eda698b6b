//go:build soak

package gocronlock_test

import (
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/stores"
	_ "github.com/holdfast-go/holdfast/internal/testutil/stores/register"
)

func TestRealStores(t *testing.T) {
	for _, s := range stores.All() {
		t.Run(s.Name, func(t *testing.T) {
			url := s.Start(t).URL
			checkStore(t, func() (*holdfast.Client, error) { return holdfast.Open(t.Context(), url, nil) })
		})
	}
}
