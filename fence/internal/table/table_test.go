package table

import (
	"context"
	"errors"
	"strings"
	"testing"
)

func TestTimeoutIsNotBlamedOnRights(t *testing.T) {
	table, err := New("postgres", "")
	if err != nil {
		t.Fatal(err)
	}
	err = table.Ensure(func(string) error { return context.DeadlineExceeded }, func(string, *string) error { return nil })
	if !errors.Is(err, context.DeadlineExceeded) || strings.Contains(err.Error(), "INSERT") {
		t.Errorf("Ensure = %v, want the timeout without advice on rights", err)
	}
}
