// Package storeurl keeps the secrets in a store URL out of errors and output.
// The root package imports it, so it uses only the standard library.
package storeurl

import (
	"errors"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// Redact returns raw in a form that is safe for an error message. The URL may be
// malformed, so Redact removes every part that could be a password:
//
//   - All parameters, because other libraries accept a password there.
//   - Everything before the last "@", unless it is a well-formed user:password.
//     An unescaped password can parse as a path, and a lone user name can be a
//     password without its colon.
//   - An invalid port, which can be a password without its "@host".
func Redact(raw string) string {
	u, err := url.Parse(raw)
	scheme, rest, _ := strings.Cut(raw, ":")
	at := strings.LastIndexByte(rest, '@')
	switch {
	case strings.Contains(scheme, "@"): // The scheme is missing.
		rest, _, _ = strings.Cut(raw[strings.LastIndexByte(raw, '@'):], "?")
		return "…" + rest
	case err == nil && validPort(u) && (at < 0 || hasPassword(u.User) && strings.Count(rest, "@") == 1):
		u.RawQuery, u.Fragment = "", ""
		return u.Redacted()
	case at >= 0 && hasParam(rest[:at]): // The "@" may be inside a secret parameter.
		rest = "…"
	case at >= 0:
		rest = "…@" + rest[at+1:]
	case !strings.Contains(rest, ","): // A host list fails to parse, but is valid.
		if host, _, ok := strings.Cut(rest, ":"); ok {
			rest = host + ":…"
		}
	}
	rest, _, _ = strings.Cut(rest, "?")
	return scheme + ":" + rest
}

// Display returns the form of a valid URL that identifies the store in the
// command's text and JSON output. Unlike Redact, it keeps the user name and the
// parameters that are not secret, such as the key prefix. It edits the parsed URL
// because a search of the text would miss other encodings of a secret.
func Display(raw string) string {
	u, err := parse(raw)
	if err != nil {
		scheme, _, _ := strings.Cut(raw, ":")
		return scheme + ":…"
	}
	q := u.Query()
	for key := range q {
		if isSecretParam(key) {
			q.Del(key)
		}
	}
	u.RawQuery = q.Encode()
	return u.Redacted()
}

// Secrets returns the strings in raw that must not appear in any output: the
// password, in its common encodings, and the values of secret parameters.
func Secrets(raw string) []string {
	u, err := parse(raw)
	if err != nil {
		return nil // holdfast.Open rejects the URL and redacts it in the error.
	}
	var secrets []string
	if p, ok := u.User.Password(); ok {
		secrets = append(secrets, p, url.QueryEscape(p), url.PathEscape(p))
	}
	for key, values := range u.Query() {
		if isSecretParam(key) {
			secrets = append(secrets, values...)
		}
	}
	// An unset shell variable leaves an empty secret, which would match everywhere.
	return slices.DeleteFunc(secrets, func(s string) bool { return s == "" })
}

// isSecretParam guesses from the name, so that it also covers parameters that no
// store accepts.
func isSecretParam(key string) bool {
	key = strings.ToLower(key)
	if strings.HasSuffix(key, "_file") || key == "tokens" || key == "token_ttl" {
		return false
	}
	return strings.Contains(key, "pass") || strings.Contains(key, "secret") || strings.Contains(key, "token")
}

// parse is like url.Parse, but accepts host lists and unescaped punctuation in a
// password, as the stores do.
func parse(raw string) (*url.URL, error) {
	scheme, rest, _ := strings.Cut(raw, "://")
	end := strings.IndexAny(rest+"/", "/?#")
	start := strings.LastIndexByte(rest[:end], '@') + 1
	firstHost, _, isList := strings.Cut(rest[start:end], ",")
	if start == 0 && !isList {
		return url.Parse(raw)
	}
	u, err := url.Parse(scheme + "://" + firstHost + rest[end:])
	if err != nil {
		return nil, err
	}
	u.Host = rest[start:end]
	if start > 0 {
		u.User, err = parseUserinfo(rest[:start-1])
	}
	return u, err
}

func parseUserinfo(s string) (*url.Userinfo, error) {
	user, password, ok := strings.Cut(s, ":")
	user, userErr := url.PathUnescape(user)
	if !ok {
		return url.User(user), userErr
	}
	password, passwordErr := url.PathUnescape(password)
	return url.UserPassword(user, password), errors.Join(userErr, passwordErr)
}

// validPort reports whether u has no port, or a valid port after a host name.
func validPort(u *url.URL) bool {
	_, err := strconv.ParseUint(u.Port(), 10, 16)
	return u.Port() == "" || err == nil && u.Hostname() != ""
}

func hasPassword(u *url.Userinfo) bool {
	password, _ := u.Password()
	return password != ""
}

func hasParam(s string) bool {
	_, query, _ := strings.Cut(s, "?")
	return strings.Contains(query, "=")
}
