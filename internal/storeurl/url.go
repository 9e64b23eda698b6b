// Package storeurl parses the URLs of all stores. It rejects slips that would silently
// select other locks, such as stray quotes and unexpanded variables.
//
// Any part of a malformed URL can be a password, so errors describe the input without
// quoting it. They match holdfast.ErrInvalid. For the same reason the package does not
// use url.Parse, which also lacks host lists and relative paths.
//
// The root package imports this one, so it uses only the standard library.
package storeurl

import (
	"cmp"
	"net/url"
	"runtime"
	"slices"
	"strings"

	"github.com/holdfast-go/holdfast/internal/lazyregexp"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// A URL is a parsed store URL. Its fields are percent-decoded.
type URL struct {
	Scheme         string // as returned by the function Scheme
	User, Password string
	Hosts          []Host // empty if the path follows "//" or "@" directly, as for a socket
	Path           string
	RawPath        string  // Path as it is written
	Params         []Param // in the order of the URL
}

// parts holds the text of a URL between its delimiters, neither checked nor decoded.
type parts struct {
	scheme, userinfo, hosts, path, query string
	slashes                              bool // the scheme is followed by "//"
}

func split(raw string) (p parts) {
	scheme, rest := cutScheme(raw)
	p.scheme = scheme
	rest, p.query, _ = strings.Cut(rest, "?")
	if rest, p.slashes = strings.CutPrefix(rest, "//"); p.slashes {
		end := strings.IndexByte(rest+"/", '/')
		p.hosts, rest = rest[:end], rest[end:]
		if userinfo, hosts, ok := strings.CutLast(p.hosts, "@"); ok {
			p.userinfo, p.hosts = userinfo, hosts
		}
	}
	p.path = rest
	return p
}

// ParseLocal parses the URL of a store without a server: SCHEME:PATH?PARAMETERS. An
// absolute path may follow "//". The URL must have the given scheme.
func ParseLocal(raw, scheme string) (*URL, error) {
	if err := CheckScheme(raw); err != nil {
		return nil, err
	}
	p := split(raw)
	switch {
	case p.scheme != scheme:
		return nil, lockerr.Invalid("the URL must start with %s:", scheme)
	case strings.Contains(raw, "#"):
		return nil, errFragment
	case p.slashes && (p.userinfo != "" || p.hosts != "" || p.path == ""):
		remedy := "remove the //"
		if p.path != "" && !strings.HasPrefix(p.hosts, ".") { // as in //var/locks
			remedy = "start an absolute path with a single /"
		}
		return nil, lockerr.Invalid("// starts a host, but a %s URL has none; %s", scheme, remedy)
	case IsStoreURL(p.path):
		return nil, lockerr.Invalid("the URL has two schemes; remove the first")
	}
	if runtime.GOOS == "windows" {
		p.path = windowsPath(p.path)
	}
	if err := cmp.Or(checkLeftover("the path", p.path, leftInDirectory), checkSlashes(p)); err != nil {
		return nil, err
	}
	u := &URL{Scheme: scheme}
	if err := u.parsePathAndQuery(p); err != nil {
		return nil, err
	}
	return u, nil
}

var drivePath = lazyregexp.New(`^/?[A-Za-z](:|%3[Aa])[/\\]`)

// windowsPath turns C:\locks, and /C:/locks as in a file URL, into C:/locks.
func windowsPath(path string) string {
	if drivePath().MatchString(path) {
		path = strings.TrimPrefix(path, "/")
	}
	return strings.ReplaceAll(path, `\`, "/")
}

// ParseServer parses SCHEME://USER:PASSWORD@HOST:PORT,HOST:PORT/PATH?PARAMETERS. All
// parts after "//" are optional; the store checks the scheme and the number of hosts.
func ParseServer(raw string) (*URL, error) {
	if err := CheckScheme(raw); err != nil {
		return nil, err
	}
	if strings.Contains(raw, "#") {
		return nil, errFragment
	}
	p := split(raw)
	if err := p.checkDelimiters(); err != nil {
		return nil, err
	}
	u := &URL{Scheme: Scheme(raw)}
	user, password, _ := strings.Cut(p.userinfo, ":")
	var err error
	if u.User, err = unescape("the user", user); err != nil {
		return nil, err
	}
	if u.Password, err = unescape("the password", password); err != nil {
		return nil, err
	}
	if u.Scheme == "s3" { // ParseHosts would ignore white space, which is usual in a list of hosts.
		if err := checkLiteral("the bucket", p.hosts); err != nil {
			return nil, err
		}
	}
	if p.hosts != "" {
		if u.Hosts, err = ParseHosts(p.hosts); err != nil {
			return nil, err
		}
	}
	if p.hosts != "" || Package(u.Scheme) != "redisstore" { // A slip in the path of a socket cannot go unnoticed.
		if err := checkServerPath(p.path); err != nil {
			return nil, err
		}
	}
	if err := u.parsePathAndQuery(p); err != nil {
		return nil, err
	}
	return u, nil
}

var (
	errFragment = lockerr.Invalid("the URL contains #, but cannot have a fragment or comment; write %%23 for a # in a password, path or value")

	// usualAt matches the values in which Cosmos DB and kubeadm write an @.
	usualAt = lazyregexp.New(`(^|&)((?i:appName)=@[\w.-]+@|context=[\w.-]+@[\w.@-]+)(&|$)`)

	// innerScheme matches the second scheme in a list of URLs.
	innerScheme = lazyregexp.New(`(^|[,;\s])[A-Za-z+]+:$`)
)

// checkDelimiters rejects a URL in which a piece of the password could be taken for
// another part. A dial error would show that piece.
func (p parts) checkDelimiters() error {
	switch {
	case !p.slashes:
		return lockerr.Invalid("the URL has no // after its scheme; use the form %s", p.form())
	case strings.HasPrefix(p.path, "//") && innerScheme().MatchString(p.hosts):
		return lockerr.Invalid("the URL has a scheme before a host; leave out the inner schemes")
	case hasSetting(p.userinfo), strings.Contains(p.hosts, "=") && !strings.Contains(p.path+p.query, "@"), hasSetting(p.hosts+p.path, row(p.scheme).ownParams...):
		return lockerr.Invalid("the URL has settings outside its parameters; use the form %s?NAME=VALUE&NAME=VALUE", p.form())
	case strings.Contains(p.userinfo, "@") && strings.Count(p.userinfo, "@") == strings.Count(p.userinfo, ",") && strings.Count(p.userinfo, ":") > 1:
		return lockerr.Invalid("the URL has several @ signs; give one percent-encoded USER:PASSWORD@ for all hosts")
	case strings.Contains(p.userinfo+p.path, "@"), strings.Contains(p.query, "@") && strings.Contains(usualAt().ReplaceAllString(p.query, ""), "@"):
		return lockerr.Invalid("the URL has an unexpected @; in a password or value, write %%40 for @, %%2F for / and %%3F for ?")
	}
	return nil
}

// form returns the form of a URL with the scheme of p.
func (p parts) form() string {
	info := row(resolve(p.scheme))
	if info.Package == "" {
		return "SCHEME://USER:PASSWORD@HOST:PORT"
	}
	return cmp.Or(info.form, p.scheme+"://USER:PASSWORD@HOST:PORT")
}

func (u *URL) parsePathAndQuery(p parts) (err error) {
	inPath := func(name string) bool { return strings.Contains(p.path, "&"+name+"=") }
	if hasSetting(p.path) || strings.HasPrefix(p.path, "system=") || slices.ContainsFunc(clientParams, inPath) {
		return lockerr.Invalid("the path contains a parameter; put ? before the first parameter")
	}
	u.RawPath = p.path
	if u.Path, err = unescape("the path", p.path); err != nil {
		return err
	}
	if u.Params, err = parseQuery(p); err != nil {
		return err
	}
	if _, _, err := parseClientParams(u.Params); err != nil {
		return err
	}
	u.Params = slices.DeleteFunc(u.Params, func(p Param) bool { return slices.Contains(clientParams, p.Name) })
	return u.checkLookalikes()
}

func unescape(what, s string) (string, error) {
	decoded, err := url.PathUnescape(s)
	if err != nil && variable().FindString(s) == s {
		return "", errVariable(what)
	}
	if err != nil {
		return "", lockerr.Invalid("%s has an invalid escape; write %%25 for a %%", what)
	}
	return decoded, nil
}
