package storeurl

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/internal/duration"
	"github.com/holdfast-go/holdfast/internal/lazyregexp"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/usertext"
)

// A Param is one parameter of a URL. The errors of its methods never show the value.
type Param struct {
	Name, Value string

	scheme   string
	rawValue string
	label    string // identifies the parameter if the store may not know its name
}

var (
	plainName   = lazyregexp.New(`^[a-z_][A-Za-z_-]{0,31}$`)
	secondQuery = lazyregexp.New(`\?\w+=`)
)

func parseQuery(u parts) (params []Param, err error) {
	query := u.query
	switch {
	case strings.Contains(query, "&amp;"), strings.Contains(query, `\u0026`), strings.Contains(query, `\&`):
		return nil, lockerr.Invalid(`the URL has an & that is escaped as &amp;, \u0026 or \&; write a plain &`)
	case strings.Contains(query, ";"):
		return nil, lockerr.Invalid("the parameters contain a semicolon; separate them with &, and write %%3B for a semicolon in a value")
	}
	afterSecret := false // What follows a password can be the rest of it.
	for field := range strings.FieldsFuncSeq(query, func(c rune) bool { return c == '&' }) {
		name, value, _ := strings.Cut(field, "=")
		p := Param{scheme: u.scheme, rawValue: value, label: fmt.Sprintf("parameter number %d", len(params)+1)}
		if p.Name, err = unescape(p.label, usertext.Clean(name)); err != nil {
			return nil, err
		}
		if isPublicParam(p.Name) || !afterSecret && plainName().MatchString(p.Name) && strings.Trim(value, "=") != "" {
			p.label = "parameter " + p.Name
		}
		if p.Value, err = unescape(p.label, strings.ReplaceAll(value, "+", " ")); err != nil {
			return nil, err
		}
		if secondQuery().MatchString(field) || hasSetting(value) {
			return nil, lockerr.Invalid("%s contains another parameter; separate parameters with &", p.label)
		}
		afterSecret = afterSecret || isSecretParam(p.Name)
		params = append(params, p)
	}
	return params, nil
}

// Has reports whether the URL has the named parameter.
func (u *URL) Has(name string) bool {
	return slices.ContainsFunc(u.Params, func(p Param) bool { return p.Name == name })
}

// CheckRepeats returns an error if a parameter, other than those named, occurs twice.
func (u *URL) CheckRepeats(except ...string) error {
	seen := make(map[string]bool)
	for _, p := range u.Params {
		if seen[p.Name] && !slices.Contains(except, p.Name) {
			return lockerr.Invalid("%s is repeated; set it once", p.label)
		}
		seen[p.Name] = true
	}
	return nil
}

// Literal returns a value that selects a set of locks, such as a key prefix. White space,
// separators, quotes and unexpanded variables are errors unless they are percent-encoded.
func (p Param) Literal() (string, error) {
	return p.Value, checkLeftover(p.label, p.rawValue, leftInKey)
}

// CheckPath returns the slip, if any, that explains why the file in the value is missing.
func (p Param) CheckPath() error { return checkLeftover(p.label, p.rawValue, leftInDirectory) }

// WithPlus returns p as libpq reads it, to which a + is not a space.
func (p Param) WithPlus() Param {
	p.Value, _ = url.PathUnescape(strings.Trim(p.rawValue, " ")) // parseQuery has checked the escapes.
	return p
}

// Bool returns the value of a known parameter as a boolean.
func (p Param) Bool() (bool, error) {
	b, err := strconv.ParseBool(usertext.Clean(p.Value))
	if err != nil {
		return false, lockerr.Invalid("parameter %s must be true or false", p.Name)
	}
	return b, nil
}

// Timeout is like Duration, but the value must be long enough for a request. The zero Param gives 0.
func (p Param) Timeout() (time.Duration, error) {
	if p.Name == "" {
		return 0, nil
	}
	d, err := p.Duration()
	if err == nil && d <= 0 {
		err = lockerr.Invalid("parameter %s must be positive; use a duration such as 10s", p.Name)
	}
	return d, cmp.Or(err, p.CheckTimeout(d))
}

// CheckTimeout returns an error if p's duration d is positive, but too short for any request.
func (p Param) CheckTimeout(d time.Duration) error {
	if d > 0 && d < lockerr.MinTimeout {
		return lockerr.Invalid("parameter %s is too short for any lock; use a duration such as 3s", p.Name)
	}
	return nil
}

// Duration returns the value of a known parameter as a duration, which may be negative.
func (p Param) Duration() (time.Duration, error) {
	d, err := duration.Parse(p.Value)
	if err != nil {
		return 0, lockerr.Invalid("parameter %s: %w", p.Name, err)
	}
	return d, nil
}
