//go:build soak && unix

package settings

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

func TestDoctorExplainsMissingPeers(t *testing.T) {
	var group stores.Group
	defer group.Wait()
	for _, s := range stores.Topologies() {
		if !s.Can(stores.MissingPeers) || s.Has(stores.Encrypted) {
			continue
		}
		group.Run(t, s.Name, func(t *testing.T, started func()) {
			trial, lazy := s.Prepare(t, stores.MissingPeers), &holdfast.Options{NoPing: true}
			trial.Inject()
			started()
			if trial.Symptom != "" {
				_, err := trial.Client(t, lazy).Holders(t.Context())
				if text := fmt.Sprint(err); !strings.Contains(text, trial.Symptom) || strings.Contains(text, "unreachable") {
					t.Errorf("the listing failed with %v", err)
				}
			}
			time.Sleep(5 * time.Second) // until the server has noticed
			findings, err := trial.Client(t, lazy).Diagnose(t.Context())
			critical := slices.DeleteFunc(slices.Clone(findings), func(f holdfast.Finding) bool { return f.Severity != holdfast.Critical })
			if !strings.Contains(fmt.Sprint(critical, err), trial.Finding) {
				t.Errorf("got %v, %v; want %q", findings, err, trial.Finding)
			}
		})
	}
}
