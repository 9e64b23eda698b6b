package storeurl

import (
	"cmp"
	"fmt"
	"net/url"
	"os"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/holdfast-go/holdfast/internal/lazyregexp"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/usertext"
)

// placeParams are the parameters that select locks.
var placeParams = []string{
	"collection", "currentSchema", "database", "dbname", "endpoint", "host", "master_name", "options", "prefix", "schema", "search_path", "table",
}

// checkLookalikes rejects what would select other locks than the user probably meant. Clients
// may already share such a place, so each error gives a spelling that keeps it.
func (u *URL) checkLookalikes() error {
	info := row(resolve(u.Scheme))
	if info.InProcess { // It has no other clients.
		return nil
	}
	var errs []error
	for i, p := range append([]Param{{label: "the path", rawValue: u.RawPath}}, u.Params...) {
		if i == 0 || slices.Contains(placeParams, p.Name) {
			errs = append(errs, p.checkPlaceholder(info))
		}
		errs = append(errs, p.checkStrayParam())
	}
	if info == S3 {
		errs = append(errs, u.checkEndpoint())
	}
	return Join(errs...)
}

// checkStrayParam rejects a value that contains one of the client's parameters.
func (p Param) checkStrayParam() error {
	if !strings.Contains(p.rawValue, "=") || isSecretParam(p.Name) {
		return nil
	}
	m := strayParam().FindStringSubmatch(p.rawValue)
	if m == nil {
		return nil
	}
	return lockerr.Invalid("%s contains %s=, which sets no %s there; make it a parameter, or write %%3D for the = to keep the value", p.label, m[1], m[1])
}

func (p Param) checkPlaceholder(store *Info) error {
	found := findPlaceholder(p.rawValue, store)
	if found == "" {
		return nil
	}
	first := string([]rune(found)[0])
	escape := "%" + strings.ReplaceAll(fmt.Sprintf("% X", first), " ", "%")
	return lockerr.Invalid("%s looks like a pattern or a placeholder; replace it with its value, or write %s for %s to keep the same locks", p.label, escape, first)
}

// checkSlashes rejects a path after three slashes that other libraries take for a relative one.
func checkSlashes(p parts) error {
	if p.slashes && relativeElsewhere().MatchString(p.path) {
		return lockerr.Invalid("the path after three slashes is absolute, unlike in SQLAlchemy, and names a directory for the locks; write one slash to keep the same locks")
	}
	return nil
}

// EscapePath returns an absolute path with slashes in a form that every check of a URL accepts.
func EscapePath(path string) string {
	var b strings.Builder
	for i, c := range []byte(path) {
		isPlain := c < utf8.RuneSelf && !isUnusualInPath(rune(c)) || c == ':'
		startsElement := i > 0 && path[i-1] == '/'
		if element, _, _ := strings.Cut(path[i:], "/"); startsElement && findPlaceholder(element, row("sqlite")) != "" {
			isPlain = false
		}
		if isPlain {
			b.WriteByte(c)
		} else {
			fmt.Fprintf(&b, "%%%02X", c)
		}
	}
	return b.String()
}

var (
	// The words are those of the forms in our own messages. A colon keeps an IPv6 address from matching.
	placeholder = lazyregexp.New(`\*|<[^<>]*>|\[[\w./!^-]+\]|\(\(.*\)\)|…|(^|/)(\.\.\.|__[A-Z_]+__|YOUR[_-][A-Z_-]+|PREFIX|PATH|DATABASE|DIRECTORY|SCHEMA|COLLECTION)([/:]|$)`)
	braces      = lazyregexp.New(`\{[^{}]*\}`)
	guid        = lazyregexp.New(`\{[[:xdigit:]-]{36}\}`)
	strayParam  = lazyregexp.New(`(?:^|[,\s])(` + EpochParam + `|` + TTLParam + `)=`)

	// relativeElsewhere matches what other libraries take for the relative path of a database file.
	relativeElsewhere = lazyregexp.New(`^/(\.\.?/|[^/:][^:]*\.(db|sqlite3?)$)`)

	// bucketService matches the hosts that have a name below them for each bucket.
	bucketService = lazyregexp.New(`^s3[.-]|\.(digitaloceanspaces|r2\.cloudflarestorage|linodeobjects|your-objectstorage)\.com$`)
)

// findPlaceholder returns a pattern or placeholder in undecoded text, or "".
func findPlaceholder(s string, store *Info) string {
	if !strings.ContainsAny(s, "*<[{…._(CDPY") { // Most runs then compile no pattern.
		return ""
	}
	found := strings.TrimPrefix(placeholder().FindString(s), "/")
	if found == "" && strings.Contains(s, "{") && store.Package != "redisstore" { // There, braces are a hash tag.
		return braces().FindString(guid().ReplaceAllString(s, ""))
	}
	return found
}

// checkEndpoint rejects an S3 endpoint that is the address of the bucket, or of a folder in it.
// Clients that give only the server would have other locks.
func (u *URL) checkEndpoint() error {
	var given Param
	if i := slices.IndexFunc(u.Params, func(p Param) bool { return p.Name == "endpoint" }); i >= 0 {
		given = u.Params[i]
	}
	endpoint, err := url.Parse(usertext.Value(cmp.Or(given.Value, os.Getenv("AWS_ENDPOINT_URL_S3"), os.Getenv("AWS_ENDPOINT_URL"))))
	if err != nil || len(u.Hosts) == 0 || u.Hosts[0].Name == "" {
		return nil
	}
	bucket := u.Hosts[0].Name
	rest, below := strings.CutPrefix(endpoint.Hostname(), bucket+".")
	inHost := below && bucketService().MatchString(rest)
	isWholePath := strings.TrimRight(endpoint.Path, "/") == "/"+bucket // The store refuses that in any spelling.
	inPath := strings.Contains(endpoint.Path+"/", "/"+bucket+"/") && !isWholePath
	isEscaped := given.Value != "" && !strings.Contains(given.rawValue, bucket)
	const cause = "the endpoint seems to contain the bucket; give only the server"
	switch {
	case inPath && !isEscaped:
		return lockerr.Invalid("%s, or keep the same locks with a parameter endpoint that has %%%02X for the first character of the bucket's name", cause, bucket[0])
	case inHost && !u.Has("path_style"): // An explicit style says that the host only happens to start like the bucket.
		return lockerr.Invalid("%s, or add path_style=true to keep the same locks", cause)
	}
	return nil
}
