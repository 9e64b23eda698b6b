package zkstore

import (
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/zktest"
)

func TestConformance(t *testing.T) { conform(t, zktest.Shared(t).URL) }
