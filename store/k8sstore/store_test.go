package k8sstore

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/holdfast-go/holdfast/driver"
)

func TestBorrowedClientHasNoOtherCredentialsToTry(t *testing.T) {
	var requests atomic.Int32
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		requests.Add(1)
		w.WriteHeader(http.StatusUnauthorized)
	}))
	defer server.Close()
	s, err := NewStore(server.Client(), server.URL, "default", nil)
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Ping(t.Context()); !errors.Is(err, driver.ErrRefused) || requests.Load() != 1 {
		t.Errorf("Ping returned %v after %d requests, want ErrRefused after one", err, requests.Load())
	}
	if err := s.Close(t.Context()); err != nil {
		t.Error(err)
	}
}
