package prommonitor_test

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/monitor/prommonitor"
)

func read(t *testing.T, name string) string {
	t.Helper()
	b, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

func TestAlertRules(t *testing.T) {
	testutil.NeedCommand(t, "promtool")
	for file, command := range map[string]string{"alerts.yml": "check", "testdata/alerts_test.yml": "test"} {
		read(t, file) // so that a change invalidates a cached result
		if out, err := exec.CommandContext(t.Context(), "promtool", command, "rules", file).CombinedOutput(); err != nil {
			t.Errorf("promtool %s rules: %v\n%s", command, err, out)
		}
	}
}

// A rule with a wrong name or label value is valid, but never fires.
func TestAlertRulesUseExistingSeries(t *testing.T) {
	registry := prometheus.NewRegistry()
	prommonitor.New(&prommonitor.Options{Registerer: registry})
	page := scrape(t, registry)
	selectors := regexp.MustCompile(`(holdfast_\w+)(?:\{(\w+)=~?"(.*?)"\})?`).FindAllStringSubmatch(read(t, "alerts.yml"), -1)
	if len(selectors) == 0 {
		t.Fatal("the rules name no metrics")
	}
	for _, s := range selectors {
		name, label, values := s[1], s[2], s[3]
		if strings.HasPrefix(name, "holdfast_store_") {
			continue
		}
		for value := range strings.SplitSeq(values, "|") {
			if !regexp.MustCompile(`(?m)^` + name + `\{.*` + label + `="` + value + `"`).MatchString(page) {
				t.Errorf("no series matches %s with the value %q", s[0], value)
			}
		}
	}
}

func TestMetricsAndAlertsAreDocumented(t *testing.T) {
	registry := prometheus.NewRegistry()
	prommonitor.New(&prommonitor.Options{Registerer: registry})
	doc := read(t, "../../docs/guides/monitoring.md") + read(t, "README.md")
	for _, m := range regexp.MustCompile(`(?:# TYPE|alert:) (\w+)`).FindAllStringSubmatch(scrape(t, registry)+read(t, "alerts.yml"), -1) {
		if !strings.Contains(doc, "`"+m[1]+"`") {
			t.Errorf("neither the guide nor README.md lists %s", m[1])
		}
	}
}
