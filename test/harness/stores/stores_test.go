package stores

import (
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

type errorLog struct {
	testing.TB
	text string
}

func (l *errorLog) Errorf(format string, args ...any) { l.text += fmt.Sprintf(format, args...) }

func TestCheckCovered(t *testing.T) {
	var names []string
	for _, s := range all {
		names = append(names, s.Name)
	}
	first := names[0]
	for _, c := range []struct {
		names  []string
		reason string
		want   string
	}{
		{names, "", ""},
		{names[1:], "it has no server", ""},
		{names[1:], "", "these tests do not run on " + first},
		{names, "it has no server", "these tests run on " + first},
	} {
		log := &errorLog{TB: t}
		CheckCovered(log, c.names, map[string]string{first: c.reason})
		if got, _, _ := strings.Cut(log.text, ";"); got != c.want {
			t.Errorf("CheckCovered(%q) with the reason %q reported %q, want %q", c.names, c.reason, log.text, c.want)
		}
	}
}

// A store without a test server would be missing from all tests that run on every store.
func TestEachStoreHasATestServer(t *testing.T) {
	var schemes []string
	for _, s := range all {
		schemes = append(schemes, s.Name)
	}
	if !testutil.Soak {
		schemes = append(schemes, SoakOnly...)
	}
	covered := []string{"kvstore", "memstore"} // Processes cannot share these.
	for _, scheme := range schemes {
		covered = append(covered, path.Base(storeurl.Package(scheme)))
	}
	dirs, err := filepath.Glob("../../../store/*store")
	if len(dirs) == 0 {
		t.Fatalf("found no stores: %v", err)
	}
	for _, dir := range dirs {
		if name := filepath.Base(dir); !slices.Contains(covered, name) {
			t.Errorf("the list of stores has no row for %s", name)
		}
	}
}

func TestStoreVariableSelectsStoresWithTheirVariants(t *testing.T) {
	for list, want := range map[string]string{"": "redis sentinel etcd", "etcd": "etcd", "sqlite,redis": "redis sentinel", "sentinel": "sentinel"} {
		for _, name := range []string{"redis", "sentinel", "etcd"} {
			names, err := parseNames(list)
			if got := Named(name).among(names); err != nil || got != strings.Contains(want, name) {
				t.Errorf("STORE=%s selects %s: %v, %v", list, name, got, err)
			}
		}
	}
	for _, list := range []string{"etcd,reddis", "etcd,"} {
		if _, err := parseNames(list); !strings.Contains(fmt.Sprint(err), "choose from sqlite, redis") {
			t.Errorf("STORE=%s: got %v, want the known names", list, err)
		}
	}
}

func TestEachFaultIsPresentOrHasAReason(t *testing.T) {
	for _, s := range slices.Concat(all, variants, topologies, Virtual()) {
		simulated := s.Has(InMemory) && s.Has(Conditional)
		has := map[Fault]bool{
			Network:    simulated || !s.Has(InMemory|Embedded|Discovered),
			Erasure:    s.erase != nil,
			Throttling: simulated || s.refuse != nil,
			Rotation:   s.rotate != nil && len(s.SecretFiles) > 0,
		}
		for _, f := range slices.Concat([]Fault{MissingPeers, StaleServer, KilledLeader, FrozenLeader}, Outages, Maintenance) {
			has[f] = s.faults[f] != nil
		}
		has[Refusal] = has[Refusal] && (s.refuse != nil || s.Has(InMemory))
		for f, present := range has {
			if !present && s.Can(f) {
				t.Errorf("%s lacks the fault %s; add it, or give a reason", s.Name, f)
			} else if present && !s.Can(f) {
				t.Errorf("%s has the fault %s; remove the reason for its absence", s.Name, f)
			}
		}
	}
}
