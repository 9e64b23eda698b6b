package mongostore

import (
	"testing"

	"github.com/holdfast-go/holdfast/driver"
)

func TestUnansweredChangeStreamIsUnchecked(t *testing.T) {
	b := openBackend(t, startReplay(t, silence).url()+"&timeout=50ms")
	if f := b.checkWatch(t.Context()); f.Severity != driver.Unchecked || f.Remedy != "" {
		t.Errorf("got %+v, want an unchecked finding without a remedy", f)
	}
}
