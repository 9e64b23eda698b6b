package keyspace

import (
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

func TestOwnerIDsOfKnownLibrariesAreRecognized(t *testing.T) {
	source := rand.NewChaCha8([32]byte{})
	random := func(n int) []byte {
		b := make([]byte, n)
		_, _ = source.Read(b) // never fails
		return b
	}
	uuid := func() string {
		return fmt.Sprintf("%x-%x-%x-%x-%x", random(4), random(2), random(2), random(2), random(6))
	}
	redislock := func(metadata string) func() string {
		return func() string { return base64.RawURLEncoding.EncodeToString(random(16)) + metadata }
	}
	for library, newID := range map[string]func() string{
		"Holdfast":            func() string { return fmt.Sprint(uuid(), ":", source.Uint64()>>1) },
		"Redisson":            func() string { return uuid() + ":52" },
		"Spring":              uuid,
		"redsync":             func() string { return base64.StdEncoding.EncodeToString(random(16)) },
		"redis-py":            func() string { return hex.EncodeToString(random(16)) },
		"python-redis-lock":   func() string { return base64.StdEncoding.EncodeToString(random(18)) },
		"rueidislock":         func() string { return string(random(24)) },
		"ShedLock":            func() string { return "ADDED:2026-08-21T10:15:30.123Z@web-1:" + uuid() },
		"redislock":           redislock(""),
		"redislock with text": redislock("worker-7"),
		"redislock with JSON": redislock("{\"host\":\"Web1\"}\n"),
	} {
		source.Seed([32]byte{}) // the same IDs in any order of the libraries
		n, missed := testutil.Rounds(t, 500, 50_000), 0
		for range n {
			if !IsOwnerID(newID(), true) {
				missed++
			}
		}
		if t.Logf("%s: %d of %d missed", library, missed, n); missed > n/10_000 {
			t.Errorf("%d of %d IDs of %s were not recognized", missed, n, library)
		}
	}
}

func TestOrdinaryDataIsNoOwnerID(t *testing.T) {
	for _, value := range []string{
		"", "1", "-42", "3.14", "true", "hello", "*", "1799458919376735", strings.Repeat("12345678", 4), strings.Repeat("123456", 4),
		`{"items":[1,2],"total":3}`, `["0a8e5f3c-52d1-4b6f-9c3e-7d1f5a2b8c90"]`, "0a8e5f3c-52d1-4b6f-9c3e-7d1f5a2b8c90:admin",
		"ann@example.com", "AnnaMariaSchmidtHelwig@example.com", "https://example.com/a", "2026-08-21T10:15:30.123Z",
		"the quick brown fox jump", "internationalizationplan", "ThisIsSomeOrdinaryString", "CustomerAccountPending",
		"WAITINGFORPAYMENTDETAILS", "images/Products/12345678", "order_is_still_pending", "Order_12345_is_Pending_now",
		"507f1f77bcf86cd799439011",                 // an ID of MongoDB
		"2fd4e1c67a2d28fced849ee1bb76e7391b93eb12", // a commit
		"k3JxP9vQ2mZt7RbW4nYc8A1dLf6HsEu5GqTo0XiVaKw", "eyJhbGciOiJIUzI1NiIsInR5cCI6IkpXVCJ9.e30.c2ln",
		"k3JxP9vQ2mZt7RbW4nYc8A" + strings.Repeat("-", 42) + "#2fd4e1c67a2d28fced849ee1bb76e7391b93eb12",
		"购物车里有三件货", "Caf\xe9 de la Gare, Orl\xe9ans", "\xff\x01" + strings.Repeat("\x00", 22),
	} {
		if IsOwnerID(value, true) {
			t.Errorf("%q is taken for an owner ID", value)
		}
	}
}

func TestIDWithMetadataNeedsATTL(t *testing.T) {
	const value = "ORD20241226A7F3K9x2mQw,paid,42.50"
	if !IsOwnerID(value, true) || IsOwnerID(value, false) {
		t.Errorf("%q must count as an owner ID only while it has a TTL", value)
	}
}
