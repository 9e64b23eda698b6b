//go:build unix

package promises

import (
	"fmt"
	"strings"
	"sync"
)

// uniqueSet fails the test if an owner or a token is added twice.
type uniqueSet struct {
	env  *site
	mu   sync.Mutex // guards seen
	seen map[string]bool
}

func newUniqueSet(e *site) *uniqueSet { return &uniqueSet{env: e, seen: map[string]bool{}} }

// add records the owner and the token of one acquisition.
func (u *uniqueSet) add(owner string, token any) {
	u.record("owner", owner)
	u.record("token", token)
}

func (u *uniqueSet) record(what string, v any) {
	u.mu.Lock()
	defer u.mu.Unlock()
	key := fmt.Sprintf("%s %v", what, v)
	if u.seen[key] {
		u.env.Errorf("%s was seen twice", key)
	}
	u.seen[key] = true
}

// addAll records the n acquisitions in a helper's reply to a churn request.
func (u *uniqueSet) addAll(reply string, n int) {
	u.env.Helper()
	words := strings.Fields(reply)
	if len(words) != n+1 || words[0] != "ok" {
		u.env.Fatalf("unexpected churn reply %.100q", reply)
	}
	for _, word := range words[1:] {
		owner, token, _ := strings.Cut(word, "/")
		u.add(owner, token)
	}
}
