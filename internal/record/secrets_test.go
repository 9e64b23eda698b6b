package record_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
)

func TestPasswordsInDetailsAreNotStored(t *testing.T) {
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
	} {
		inBubble(t, func(e *env) {
			run, err := e.open().Once("k", time.Hour, nil).Start(e.Context())
			e.must(err)
			e.finish(run, errors.New(text))
			v, err := any(e.open().net).(driver.ValueStore).Get(e.Context(), "k")
			if got := string(v.Data); err != nil || strings.Contains(got, "hunter") || !strings.Contains(got, kept) {
				e.Errorf("the store has %s, %v; want %q in it", got, err, kept)
			}
		})
	}
}

func TestOnlyTheTypeOfAJobsErrorIsStored(t *testing.T) {
	post := &url.Error{Op: "Post", URL: "https://hooks/T0/hunter2", Err: io.EOF}
	for want, failure := range map[string]error{
		"the job returned an error of type *url.Error": fmt.Errorf("notify: %w", post),
		"the job returned an error":                    errors.New(post.Error()),
	} {
		inBubble(t, func(e *env) {
			_, err := e.open().hourly().Do(e.Context(), func(context.Context, *holdfast.Lease) error { return failure })
			e.wantErr(err, failure)
			if got := e.record().LastRun.Details; got != want {
				e.Errorf("the details are %q, want %q", got, want)
			}
		})
	}
}

func TestErrorOfAJobThatHasLostItsLockIsNotStored(t *testing.T) {
	inBubble(t, func(e *env) {
		job := e.open().Once("k", time.Hour, &holdfast.OnceOptions{MaxHold: time.Minute})
		_, err := job.Do(e.Context(), func(ctx context.Context, _ *holdfast.Lease) error {
			<-ctx.Done()
			return errors.New("hunter2")
		})
		e.wantErr(err, holdfast.ErrMaxHold)
		if got := e.record().LastRun.Details; got == "" || strings.Contains(got, "hunter2") {
			e.Errorf("the details are %q", got)
		}
	})
}
