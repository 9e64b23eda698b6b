package storeurl

import (
	"runtime"
	"strings"

	"github.com/holdfast-go/holdfast/internal/lazyregexp"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/usertext"
)

// withDriver matches SQLAlchemy's DIALECT+DRIVER. A suffix that asks for another way to
// connect is not a driver.
var (
	withDriver = lazyregexp.New(`^(?:(postgres)(?:ql)?|(mysql|mariadb))\+\w+$`)
	transport  = lazyregexp.New(`\+(ssl|tls|ssh|srv|unix|socket)$`)
)

// resolve returns the registered scheme for an alias, and any other scheme as it is.
func resolve(scheme string) string {
	if m := withDriver().FindStringSubmatch(scheme); m != nil && !transport().MatchString(scheme) {
		scheme = m[1] + m[2]
	}
	for _, info := range table {
		if registered, ok := info.aliases[scheme]; ok {
			return registered
		}
	}
	return scheme
}

// Package returns the name of this module's package for a scheme, or "".
func Package(scheme string) string { return row(resolve(scheme)).Package }

var schemeSyntax = lazyregexp.New(`^[a-z][a-z0-9+.-]*$`)

// cutScheme returns the lower-case scheme and the text after its colon. An unknown word
// counts as a scheme only before "://", because it could be a host, user or password.
func cutScheme(raw string) (scheme, rest string) {
	raw = usertext.Clean(raw)
	scheme, rest, found := strings.Cut(raw, ":")
	scheme = strings.ToLower(scheme)
	if inner, after, _ := strings.Cut(rest, ":"); (scheme == "jdbc" || scheme == "r2dbc") && row(resolve(strings.ToLower(inner))).jdbc {
		return strings.ToLower(inner), after
	}
	if !found || Package(scheme) == "" && !(schemeSyntax().MatchString(scheme) && strings.HasPrefix(rest, "//")) {
		return "", raw
	}
	return scheme, rest
}

// Cut returns the [Scheme] of a URL and the text after its colon.
func Cut(raw string) (scheme, rest string) {
	scheme, rest = cutScheme(raw)
	return resolve(scheme), rest
}

// Scheme returns the scheme of a URL in lower case, without a prefix such as jdbc: and
// with an alias resolved. It returns "" if raw has none.
func Scheme(raw string) string {
	scheme, _ := Cut(raw)
	return scheme
}

// CheckScheme returns an error unless raw has a scheme.
func CheckScheme(raw string) error {
	const remedy = "use a form such as redis://HOST:PORT or sqlite:/DIRECTORY"
	switch scheme, s := cutScheme(raw); {
	case scheme != "":
		return nil
	case s == "":
		return lockerr.Invalid("the store URL is empty; %s", remedy)
	case strings.IndexAny(s, quotes) == 0:
		return lockerr.Invalid("the store URL is in quotes; remove them")
	case strings.IndexAny(s, "$%{") == 0 && variable().MatchString(s):
		return errVariable("the store URL")
	}
	var schemes []string
	for _, info := range table {
		if !info.InProcess {
			schemes = append(schemes, info.schemes...)
		}
	}
	return lockerr.Invalid("not a store URL; %s, with one of the schemes %s", remedy, strings.Join(schemes, ", "))
}

// IsStoreURL reports whether s starts like the URL of one of this module's stores, and
// unlike a lock name such as "redis:cleanup".
func IsStoreURL(s string) bool {
	scheme, rest := cutScheme(strings.TrimLeft(usertext.Clean(s), quotes))
	return Package(scheme) != "" && (strings.HasPrefix(rest, "/") || runtime.GOOS == "windows" && drivePath().MatchString(rest))
}
