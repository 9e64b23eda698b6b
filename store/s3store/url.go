package s3store

import (
	"cmp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/internal/urlfile"
	"github.com/holdfast-go/holdfast/internal/usertext"
)

const passwordEnv = "HOLDFAST_S3_PASSWORD"

// maxPrefix keeps each part of a key within the 255 bytes that servers on a file system allow.
const maxPrefix = 250

var errServerAsBucket = lockerr.Invalid("a server is given in place of the bucket; use s3://BUCKET/PREFIX, with ?endpoint=https://HOST:PORT for a server outside AWS")

// settings are those of a URL or of [New].
type settings struct {
	Options
	bucket string

	// Only a URL sets these.
	fromURL                   bool
	endpoint, region, profile string
	accessKey                 string
	conn                      urlfile.Connection

	// Only loadAWS sets these.
	source *awsSource
	bundle *urlfile.TLS
}

// folder returns the start of all keys: nothing, or the prefix with a final slash.
func (s *settings) folder() string { return strings.TrimLeft(strings.Trim(s.Prefix, "/")+"/", "/") }

func parseURL(raw string, getenv func(string) string) (*settings, error) {
	u, err := storeurl.ParseServer(raw)
	switch {
	case err != nil:
		return nil, err
	case u.Scheme != "s3":
		return nil, lockerr.Invalid("the URL must start with s3://")
	case len(u.Hosts) == 0:
		return nil, lockerr.Invalid("the URL has no bucket; is a variable unset?")
	case len(u.Hosts) > 1 || u.Hosts[0].Port != "":
		return nil, errServerAsBucket
	}
	// The endpoint turns TLS on, so the tls_ parameters need no tls=true.
	if !u.Has("tls") && slices.ContainsFunc(u.Params, func(p storeurl.Param) bool { return strings.HasPrefix(p.Name, "tls_") }) {
		u.Params = append(u.Params, storeurl.Param{Name: "tls", Value: "true"})
	}
	var endpoint, region, profile, pathStyle, expiry, payer storeurl.Param
	own := map[string]*storeurl.Param{
		"endpoint": &endpoint, "region": &region, "profile": &profile, "path_style": &pathStyle, "expiry": &expiry, "request_payer": &payer,
	}
	for name := range new(ObjectOptions).byParam() {
		own[name] = new(storeurl.Param)
	}
	conn, err := urlfile.ParseConnection(u, passwordEnv, getenv, own)
	switch {
	case err != nil:
		return nil, err
	case u.Has("tls") && conn.TLS == nil:
		return nil, lockerr.Invalid("parameter tls cannot turn TLS off; remove it, and start the endpoint with http://")
	case expiry.Value != "" && expiry.Value != "clock" && expiry.Value != "observed":
		return nil, lockerr.Invalid("parameter expiry must be clock or observed")
	case payer.Value != "" && payer.Value != "requester":
		return nil, lockerr.Invalid("parameter request_payer can only be requester")
	}
	s := &settings{
		Prefix: u.Path, ObservedExpiry: expiry.Value == "observed", RequesterPays: payer.Value != "",
		bucket: u.Hosts[0].Name, fromURL: true, region: region.Value, profile: profile.Value, accessKey: u.User, conn: conn,
	}
	if s.endpoint, err = endpoint.Literal(); err != nil {
		return nil, err
	}
	if pathStyle.Value != "" {
		on, err := pathStyle.Bool()
		if err != nil {
			return nil, err
		}
		s.PathStyle = &on
	}
	for name, field := range s.Object.byParam() {
		*field = usertext.Value(own[name].Value)
	}
	return s, cmp.Or(s.checkPlace(), s.Object.check())
}

// checkPlace checks the bucket and the prefix.
func (s *settings) checkPlace() error {
	switch path := "/" + s.Prefix + "/"; {
	case strings.HasSuffix(s.bucket, ".amazonaws.com"):
		return errServerAsBucket
	case strings.Trim(s.bucket, ".") == "" || strings.ContainsFunc(s.bucket, func(r rune) bool { return special(r) && r != '.' }):
		return lockerr.Invalid("the bucket's name is empty or has special characters; give only the name, without a URL, an ARN or a prefix")
	case strings.Contains(s.Prefix, "//"):
		return lockerr.Invalid("the prefix contains //; is a variable unset?")
	case strings.Contains(path, "/./") || strings.Contains(path, "/../") || strings.Contains(path, `\`):
		return lockerr.Invalid("the prefix has a backslash or a part . or .., which servers treat differently; write the full prefix, with a / between its folders")
	case len(strings.Trim(path, "/")) > maxPrefix || !utf8.ValidString(path) || strings.ContainsFunc(path, unicode.IsControl):
		return lockerr.Invalid("the prefix must have at most %d bytes of UTF-8, without control characters", maxPrefix)
	}
	return nil
}

// special reports whether r is anything but an ASCII letter, a digit, - or _.
func special(r rune) bool {
	return r > unicode.MaxASCII || !unicode.IsLetter(r) && !unicode.IsDigit(r) && r != '-' && r != '_'
}
