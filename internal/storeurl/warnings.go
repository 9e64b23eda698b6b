package storeurl

import (
	"cmp"
	"fmt"
	"net/url"
	"os"
	"slices"
	"strings"

	"github.com/holdfast-go/holdfast/internal/lazyregexp"
	"github.com/holdfast-go/holdfast/internal/usertext"
)

// placeParams are the parameters that select locks.
var placeParams = []string{
	"collection", "currentSchema", "database", "dbname", "endpoint", "host", "master_name", "options", "prefix", "schema", "search_path", "table",
}

// Warnings describes what in a valid URL may select other locks than the user meant. These are
// guesses, and clients may already share such a place, so the stores accept it.
func Warnings(raw string) (list []string) {
	info := Lookup(raw)
	u, err := ParseServer(raw)
	if info.InProcess || info.Embedded {
		u, err = ParseLocal(raw, Scheme(raw))
	}
	if err != nil {
		return nil
	}
	for i, p := range append([]Param{{label: "the path", rawValue: u.RawPath}}, u.Params...) {
		if i == 0 || slices.Contains(placeParams, p.Name) {
			if found := findPlaceholder(p.rawValue, info); found != "" {
				list = append(list, fmt.Sprintf("%s looks like a pattern or a placeholder, but is taken literally; if the other clients have it too, write %s, which keeps the locks", p.label, escapes(found)))
			}
		}
		if strings.Contains(p.rawValue, EpochParam+"=") && !isSecretParam(p.Name) && strayEpoch().MatchString(p.rawValue) {
			list = append(list, p.label+" contains epoch=, which sets no epoch there; if that is intended, write %3D for the =")
		}
	}
	if info.Embedded && strings.Contains(raw, ":///") && relativeElsewhere().MatchString(u.RawPath) {
		list = append(list, "the path after three slashes is absolute, unlike in SQLAlchemy, and names a directory for the locks; if you mean that, write one slash")
	}
	if info == S3 && u.endpointHasBucket() {
		list = append(list, "the endpoint seems to contain the bucket, so clients that give only the server have other locks; give all clients the same endpoint")
	}
	return list
}

var (
	// The words are those of the forms in our own messages. A colon keeps an IPv6 address from matching.
	placeholder = lazyregexp.New(`\*|<[^<>]*>|\[[\w./!^-]+\]|\(\(.*\)\)|…|(^|/)(\.\.\.|__[A-Z_]+__|YOUR[_-][A-Z_-]+|PREFIX|PATH|DATABASE|DIRECTORY|SCHEMA|COLLECTION)([/:]|$)`)
	braces      = lazyregexp.New(`\{[^{}]*\}`)
	guid        = lazyregexp.New(`\{[[:xdigit:]-]{36}\}`)
	strayEpoch  = lazyregexp.New(`(^|[,\s])` + EpochParam + `=`)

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

// escapes says how to encode a placeholder. Clients up to v0.4.0 refuse a lone closing bracket,
// so both ends of a pair are encoded.
func escapes(found string) string {
	escape := func(c string) string {
		return "%" + strings.ReplaceAll(fmt.Sprintf("% X", c), " ", "%") + " for " + c
	}
	text := escape(string([]rune(found)[0]))
	if last := found[len(found)-1:]; strings.Contains(")]>}", last) {
		text += " and " + escape(last)
	}
	return text
}

// endpointHasBucket reports whether an S3 endpoint is the address of the bucket, or of a folder in
// it. An explicit path style says that the host only happens to start like the bucket.
func (u *URL) endpointHasBucket() bool {
	var given string
	if i := slices.IndexFunc(u.Params, func(p Param) bool { return p.Name == "endpoint" }); i >= 0 {
		given = u.Params[i].Value
	}
	endpoint, err := url.Parse(usertext.Value(cmp.Or(given, os.Getenv("AWS_ENDPOINT_URL_S3"), os.Getenv("AWS_ENDPOINT_URL"))))
	if err != nil || len(u.Hosts) == 0 {
		return false
	}
	bucket := u.Hosts[0].Name
	rest, below := strings.CutPrefix(endpoint.Hostname(), bucket+".")
	return below && !u.Has("path_style") && bucketService().MatchString(rest) || strings.Contains(endpoint.Path+"/", "/"+bucket+"/")
}
