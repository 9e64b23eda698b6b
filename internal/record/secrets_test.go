package record_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
)

func TestPasswordsInErrorsAreNotStored(t *testing.T) {
	for text, kept := range map[string]string{
		`parse "postgres://app:hunter2/x@db/x": invalid port ":hunter2" after host`:                 "after host",
		`parse "postgres://app:a hunter2@db/x"`:                                                     "app:xxxxx@db",
		`Password="a hunter2" pwd = hunter2 AccountKey=hunter2== app:hunter2@/db redis://hunter2@h`: "xxxxx@h",
		"dial postgres://app:hunter2@db/x: refused":                                                 "postgres://app:xxxxx@db/x: refused",
		"redis://:a@/hunter2@one,redis://u:hunter2@two":                                             "redis://:xxxxx@one,redis://u:xxxxx@two",
		"https://hunter2hunter2hunter2@git/x":                                                       "https://xxxxx@git/x",
		"GET https://api/x?access_token=hunter2 failed":                                             "access_token=xxxxx failed",
		"app:hunter2@tcp(db)/x":                                                                     "app:xxxxx@tcp(db)/x",
		"host=db password='a hunter2' user=app":                                                     "password=xxxxx user=app",
		"http://db:80/x told ops@db key=7":                                                          "http://db:80/x told ops@db key=7",
		strings.Repeat(" ", holdfast.MaxValueBytes-17) + "x://u:hunter2hunter2@db":                  "x://u:",
	} {
		inBubble(t, func(e *env) {
			failure := errors.New(text)
			e.wantErr(errorOf(e.open().Once("k", time.Hour, nil).Do(e.Context(), func(context.Context, *holdfast.Lease) error { return failure })), failure)
			v, err := any(e.open().net).(driver.ValueStore).Get(e.Context(), "k")
			if got := string(v.Data); err != nil || strings.Contains(got, "hunter") || !strings.Contains(got, kept) {
				e.Errorf("the store has %s, %v; want %q in it", got, err, kept)
			}
		})
	}
}
