package storeurl

import (
	"fmt"
	"net/url"
	"os"
	"slices"
	"strings"
	"unicode"

	"github.com/holdfast-go/holdfast/internal/lazyregexp"
)

const mask = "xxxxx"

// isUnusualInPath is not a pattern, because one with all letters is slow to compile.
func isUnusualInPath(c rune) bool {
	return !unicode.IsLetter(c) && !unicode.IsNumber(c) && !strings.ContainsRune("_./-", c)
}

// Redact returns the name of a store for an error message: the scheme, user, hosts and
// path. It takes any text, and puts "…" in place of what it does not understand.
func Redact(raw string) string {
	s, _ := describe(raw)
	return s
}

// Display is like Redact, but adds the parameters that are known not to be secret, such
// as the key prefix. It is for a URL that its store has accepted.
func Display(raw string) string {
	s, params := describe(raw)
	query := make(url.Values)
	for _, p := range params {
		if isPublicParam(p.Name) || slices.Contains(Lookup(raw).ownParams, p.Name) && !mayHideSecret(p.Value) {
			query.Add(p.Name, p.Value)
		}
	}
	if epoch := Epoch(raw); epoch != nil && !strings.HasSuffix(s, ":…") {
		query.Set(EpochParam, fmt.Sprint(*epoch))
	}
	if len(query) == 0 {
		return s
	}
	return s + "?" + query.Encode()
}

// NamesPlace reports whether a URL leaves neither its server nor its database or path to a default.
func NamesPlace(raw string) bool {
	u, err := ParseServer(raw)
	if err != nil || len(u.Hosts) == 0 {
		return false
	}
	path := strings.Trim(u.Path, "/")
	switch Package(u.Scheme) {
	case "s3store":
		return u.Has("endpoint")
	case "postgresstore":
		return path != "" && (u.Hosts[0].Port != "" || os.Getenv("PGPORT") == "")
	case "mongostore":
		return path != "" && path != "admin"
	}
	return path != "" || u.Has("db") || u.Has("prefix")
}

// mayHideSecret reports whether a value could be a URL with a user or a query of its own.
func mayHideSecret(value string) bool {
	return strings.Contains(value, "?") || strings.Contains(value, "@") && strings.Contains(value, ":")
}

func describe(raw string) (string, []Param) {
	p := split(raw)
	switch info := row(p.scheme); {
	case p.scheme == "":
		return "…", nil
	case info.InProcess, info.Embedded:
		if u, err := ParseLocal(raw, p.scheme); err == nil {
			return p.scheme + ":" + p.path, u.Params
		}
	default:
		if u, err := ParseServer(raw); err == nil {
			return p.scheme + "://" + u.describeUser() + u.describeLocation(), u.Params
		}
	}
	return p.scheme + ":…", nil
}

func (u *URL) describeUser() string {
	switch {
	case u.Password != "":
		return url.UserPassword(u.User, mask).String() + "@"
	case u.User == "":
		return ""
	case u.Has("password_file"), row(u.Scheme).plainUser:
		return url.User(u.User).String() + "@"
	}
	return mask + "@" // To some Redis clients, a lone user is the password.
}

func (u *URL) describeLocation() string {
	var hosts []string
	for _, h := range u.Hosts {
		hosts = append(hosts, h.String())
	}
	if strings.ContainsFunc(u.Path, isUnusualInPath) && !row(u.Scheme).plainUser {
		return strings.Join(hosts, ",") + "/…"
	}
	return strings.Join(hosts, ",") + u.RawPath
}

// HasPassword reports whether a URL has a password, before its hosts or in a parameter.
func HasPassword(raw string) bool {
	p := split(raw)
	_, password, _ := strings.Cut(p.userinfo, ":")
	params, _ := parseQuery(p) // The store reports a malformed query.
	return password != "" || slices.ContainsFunc(params, func(p Param) bool { return isSecretParam(p.Name) && p.Value != "" })
}

// isPublicParam reports whether a valid value of the parameter may be shown.
func isPublicParam(name string) bool {
	return slices.Contains(connectionParams, name) ||
		slices.ContainsFunc(table, func(info *Info) bool { return slices.Contains(info.publicParams, name) })
}

var secretName = lazyregexp.New(`(?i)pass|pwd|secret|token|auth$|key$`)

// isSecretParam guesses from the name, so that it covers other clients' parameters too.
func isSecretParam(name string) bool { return !isPublicParam(name) && secretName().MatchString(name) }
