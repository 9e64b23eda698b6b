package cronstep

import (
	"strings"
	"testing"
)

func TestOversizedStepIsFoundInEachFormOfAnExpression(t *testing.T) {
	for spec, want := range map[string]string{
		"*/90 * * * *":                       "*/90 means once every hour",
		"CRON_TZ=Europe/Berlin 0 */36 * * *": "*/36 means once every day",
		"*/90 * * * * *":                     "*/90 means once every minute",
		"0 5,*/61 * * * ? *":                 "*/61 means once every hour",
		"*/45 */24 * * *":                    "",
		"CRON_TZ=UTC @hourly":                "",
		"":                                   "",
	} {
		got, _, _ := strings.Cut(strings.Join(Oversized(spec), "\n"), ", because")
		if got != want {
			t.Errorf("%q: got %q, want %q", spec, got, want)
		}
	}
}
