package drivertest

import (
	"strings"

	"github.com/holdfast-go/holdfast/driver"
)

var names = promise{"names", []rule{
	{"distinct", "names that differ in any byte are different locks", namesDistinct},
	{"whole", "names are not truncated, whatever their length", namesWhole},
}}

// confusableNames are valid lock names that a store might confuse with each
// other or with its own syntax.
var confusableNames = []string{
	"a", "A", "a ", " a", "a/", "/a", "a//b", "a/b", "a.b", "a/./b", "a/../b", "..", ".", "~",
	"a:b", "a::b", "a;b", "a,b", "a=b", "a&b", "a?b", "a#b", "a%b", "a%25b", "a%2Fb", "a+b",
	"a*", "a?", "a[b]", "a_b", "a-b", "a\\b", "a'b", "a\"b", "a`b", "a--b", "a';--", "$a", "${a}", "a|b", "<a>", "(a)",
	"{a}", "{a}b", "b{a}", "{a}b}", "{a}{b}", "{{a}", "null", "nil", "0", "00", "1", "1.0", "1e0", "true",
	"é", "e\u0301", "ß", "ss", "ı", "i", "I", "İ", "日本", "日本語", "🔒", "\u200b", "a\u200b", "\u00a0", "a\u00a0", "\ufeffa", "\u202ea",
}

func namesDistinct(e *env) {
	e.allowManyRequests()
	other := e.newClient()
	var gs []*grant
	for _, name := range confusableNames {
		if err := driver.CheckName(name); err != nil {
			e.Fatalf("bug in drivertest: invalid lock name: %v", err)
		}
		g, b := e.first.try(e.first.newRequest(name, e.longTTL))
		if b != nil {
			e.fatalf("Try(%q) returned Busy with owner %q, but the only held locks are %q", name, b.Owner, confusableNames[:len(gs)])
		}
		gs = append(gs, g)
	}
	for i, name := range confusableNames {
		other.mustBeHeldBy(name, gs[i].Hold.Owner)
	}
	for _, g := range gs {
		e.first.mustRelease(g.Hold)
		other.mustBeFree(g.Hold.Name)
	}
}

func namesWhole(e *env) {
	other := e.newClient()
	limit := driver.MaxNameBytes
	if e.profile.MaxName > 0 {
		limit = e.profile.MaxName
	}
	for n := 1; n <= limit; n = max(n+1, min(2*n, limit)) {
		prefix := strings.Repeat("x", n-1)
		x := e.first.mustAcquire(prefix+"0", e.longTTL)
		y := other.mustAcquire(prefix+"1", e.longTTL)
		other.mustBeHeldBy(x.Hold.Name, x.Hold.Owner)
		e.first.mustBeHeldBy(y.Hold.Name, y.Hold.Owner)
		e.first.mustRelease(x.Hold)
		other.mustBeHeldBy(y.Hold.Name, y.Hold.Owner)
		other.mustRelease(y.Hold)
	}
}
