package urls

import (
	"testing"

	"github.com/holdfast-go/holdfast"
)

func TestTTLIsOneDurationThatTheStoreAllows(t *testing.T) {
	rejected(t, "set once, to a positive duration", "memory:?ttl=0s", "redis://h?ttl=-5s", "postgres://h/d?ttl=1m&ttl=2m")
	rejected(t, "parameter ttl", "redis://h?ttl=80", "sqlite:?ttl=", "mysql://h/d?ttl=soon")
	rejected(t, "too short for the redis store", "redis://h?ttl=10ms")
	rejected(t, "use at most 5m", "redlock://a,b,c?ttl=10m")
	rejected(t, "did you mean ttl", "etcd://h?TTL=1m")
}

func TestTTLInAnotherValueIsASlip(t *testing.T) {
	rejected(t, "sets no ttl", "sqlite:"+t.TempDir()+"/run,ttl=1m", "redis://h?prefix=app,ttl=1m")
	rejected(t, "put ? before", "etcd://h/app&ttl=1m")
	must(t, check(holdfast.Open, "redis://:a&ttl=3@h?client_name=app,ttl%3D1m"))
}
