package ownerid

import (
	"strconv"
	"strings"
	"testing"
	"time"
)

func TestStoredOwnerIDsKeepTheirTTL(t *testing.T) {
	const client = "7c1e90ab-0000-4000-e000-000000000000:"
	for owner, want := range map[string]time.Duration{
		client + "180143985094819841":  80 * time.Second,
		client + "2440950998034808833": time.Hour,
		client + "6917529027641081857": 0,
		client + "9223372036854775808": 0,
		client + "1":                   0,
		client:                         0,

		"7c1e90ab-0000-4000-b000-000000000000:180143985094819841": 0, // v0.9.0 or Redisson
		"180143985094819841": 0,
	} {
		if got := RenewedTTL(owner); got != want {
			t.Errorf("RenewedTTL(%q) = %v, want %v", owner, got, want)
		}
	}
}

func TestTTLIsNeverRoundedUp(t *testing.T) {
	const day = 24 * time.Hour
	for ttl, want := range map[time.Duration]time.Duration{
		0: 0, time.Second - 1: 0, 80*time.Second + 1: 80 * time.Second, 1023 * time.Second: 1023 * time.Second,
		1024 * time.Second: 17 * time.Minute, day: day, 365 * day: 365 * day, 3650 * day: 0,
	} {
		for _, client := range []string{NewClientID(), NewAgentID()} {
			owner := Another(NewRenewed(client, ttl))
			if got := RenewedTTL(owner); got != want {
				t.Errorf("a TTL of %v became %v, want %v", ttl, got, want)
			}
			// Any other number is another library's to a client of Redis.
			if n, err := strconv.ParseInt(strings.TrimPrefix(owner, client+":"), 10, 64); err != nil || n < 1<<32 {
				t.Errorf("a TTL of %v has the owner ID %s", ttl, owner)
			}
		}
	}
}

func TestOwnerIDsOfAProcessDiffer(t *testing.T) {
	seen := map[string]bool{}
	for range 300_000 { // 31 random bits alone would repeat about twenty times
		owner := NewRenewed("", time.Minute)
		if seen[owner] {
			t.Fatalf("%s was returned twice", owner)
		}
		seen[owner] = true
	}
}
