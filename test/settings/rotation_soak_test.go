//go:build soak && unix

package settings

import (
	"context"
	"os"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// A lease outlives its default TTL after the rotation, and its client still works.
func TestHolderSurvivesRotationOfItsSecret(t *testing.T) {
	t.Setenv("AWS_CONFIG_FILE", os.DevNull)
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	var group stores.Group
	defer group.Wait()
	for _, s := range stores.All() {
		for _, f := range s.SecretFiles {
			if f.Variable != "" {
				t.Setenv(f.Variable, t.TempDir()+"/secret")
			}
			group.Run(t, s.Name+"/"+f.Name, func(t *testing.T, started func()) {
				trial := s.PrepareRotation(t, f)
				started()
				c := trial.Client(t, nil)
				lease, err := c.Mutex("job", nil).Lock(t.Context())
				must(t, err)
				trial.Inject()
				time.Sleep(32 * time.Second)
				must(t, lease.Check())
				must(t, lease.Unlock())
				must(t, c.Do(t.Context(), "next", func(context.Context, *holdfast.Lease) error { return nil }))
			})
		}
	}
}
