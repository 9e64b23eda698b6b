package urls

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
)

func TestTimeoutThatNoRequestCanMeet(t *testing.T) {
	check := func(url string, o *holdfast.Options, setting string) {
		t.Helper()
		_, err := holdfast.Open(t.Context(), url, o)
		if !errors.Is(err, holdfast.ErrInvalid) || !strings.Contains(err.Error(), setting+" is too short") {
			t.Errorf("Open(%q) returned %v, want ErrInvalid for %s", url, err, setting)
		}
	}
	for _, url := range []string{
		"redis://127.0.0.1:1", "redlock://127.0.0.1:1,127.0.0.1:2,127.0.0.1:3", "postgres://u@127.0.0.1:1/db",
		"mysql://u@127.0.0.1:1/db", "zookeeper://127.0.0.1:1", "etcd://127.0.0.1:1",
		"kubernetes://jobs", "s3://bucket", "mongodb://127.0.0.1:1",
	} {
		check(url+"?timeout=1ns", nil, "parameter timeout")
		check(url, &holdfast.Options{Timeout: 3 * time.Microsecond}, "Timeout 3µs")
	}
	check("redis://127.0.0.1:1?dial_timeout=1ns", nil, "parameter dial_timeout")
}
