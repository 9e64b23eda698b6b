package access

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"strconv"
	"strings"
	"unicode"
)

// A Site is the address at which browsers reach a console. Behind a proxy, requests do not
// show it. The zero Site has no public URL.
type Site struct {
	origin string // as browsers send it
	path   string // without a slash at the end
}

// ParseSite parses a public URL, which may be empty. Its errors do not repeat the URL, which may
// be a login link.
func ParseSite(publicURL string) (Site, error) {
	if publicURL == "" {
		return Site{}, nil
	}
	u, err := url.Parse(publicURL)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || strings.ContainsAny(publicURL, ` "'$,;\`) {
		return Site{}, errors.New("the public URL is invalid; use the form https://HOST/PATH/")
	}
	root := strings.TrimSuffix(u.Path, "/")
	port, err := strconv.ParseUint(u.Port(), 10, 16)
	switch {
	case u.User != nil || strings.ContainsAny(publicURL, "?#"):
		return Site{}, errors.New("the public URL has a user, a query or a fragment; remove it")
	case u.Port() != "" && (err != nil || port == 0):
		return Site{}, errors.New("the public URL has an invalid port; use 1 to 65535")
	case strings.ContainsFunc(u.Host, func(r rune) bool { return r > unicode.MaxASCII }):
		return Site{}, errors.New("the host of the public URL is not ASCII; use its xn-- form, as browsers do")
	case root == "/" || root != "" && root != path.Clean(root):
		return Site{}, errors.New("the path of the public URL has //, . or ..; remove it")
	}
	origin := u.Scheme + "://" + strings.ToLower(strings.TrimSuffix(u.Host, ":"+u.Port()))
	if port != 0 && port != map[string]uint64{"http": 80, "https": 443}[u.Scheme] {
		origin += fmt.Sprint(":", port)
	}
	return Site{origin, root}, nil
}

// TrimPath removes the public path from the start of p, if it is there.
func (s Site) TrimPath(p string) string {
	if rest, ok := strings.CutPrefix(p, s.path); ok && (rest == "" || rest[0] == '/') {
		return rest
	}
	return p
}

// CheckOrigin returns an error if r may be a form from another site.
func (s Site) CheckOrigin(r *http.Request) error {
	origin := r.Header.Get("Origin")
	if new(http.CrossOriginProtection).Check(r) == nil || s.origin != "" && origin == s.origin {
		return nil
	}
	// Browsers name the relation of the two sites only to HTTPS and localhost. Elsewhere the
	// hosts are compared, one of which a proxy may have replaced.
	_, from, _ := strings.Cut(origin, "://")
	forwarded, _, _ := strings.Cut(r.Header.Get("X-Forwarded-Host"), ",") // another site cannot set it
	switch {
	case r.Header.Get("Sec-Fetch-Site") != "" || from == "":
		return errors.New("the request came from another site; use the console's own pages")
	case s.origin != "":
		return fmt.Errorf("the form came from %.200s, but the console's public URL is on %s; open the console there, or correct --public-url (Options.PublicURL in Go)", origin, s.origin)
	case from == forwarded:
		return nil
	}
	return fmt.Errorf("the form came from %.200s, but was sent to %.200s, so it may be from another site; if the first is your proxy, "+
		"give the console its address with --public-url (Options.PublicURL in Go), or let the proxy pass the Host header with its port", from, r.Host)
}

// secure reports whether the browser that sent r uses HTTPS.
func (s Site) secure(r *http.Request) bool {
	bypassed := strings.HasPrefix(r.Header.Get("Origin"), "http:")
	return r.TLS != nil || r.Header.Get("X-Forwarded-Proto") == "https" || strings.HasPrefix(s.origin, "https:") && !bypassed
}
