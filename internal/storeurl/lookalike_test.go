package storeurl

import (
	"strings"
	"testing"
)

func TestLookalikesAreRefusedWithASpellingThatPasses(t *testing.T) {
	t.Setenv("AWS_ENDPOINT_URL_S3", "https://other.s3.example")
	for _, tt := range []struct{ url, want, clear string }{
		{"redis://h?prefix=[prod]", "%5B for [ to", "redis://h?prefix=%5Bprod]"},
		{"redis://h?prefix=__LOCKS__:", "%5F for _ to", "redis://h?prefix={tag}"},
		{"redlock://a,b,c?prefix=((env))", "%28 for ( to", "redlock://a,b,c?prefix=%28(env))"},
		{"postgres://h/DATABASE", "%44 for D to", "postgres://h/%44ATABASE?host=[::1]&password=*"},
		{"postgres://h/d?search_path=<name>", "parameter search_path", "postgres://h/d?search_path=%3Cname>"},
		{"mongodb://h/d?collection=YOUR_APP", "%59 for Y to", "mongodb://h/d?appName=YOUR_APP"},
		{"etcd://h/…", "%E2%80%A6 for … to", "etcd://h/%E2%80%A6"},
		{"sqlite:/{app}", "the path", "sqlite:/{3f2504e0-4f89-11d3-9a0c-0305e82c3301}"},
		{"sqlite:epoch=3", "sets no epoch", "sqlite:/epoch=3?epoch=3"},
		{"sqlite:///./locks", "is absolute", "sqlite:///srv/locks"},
		{"sqlite:///app.db", "is absolute", "sqlite:/app.db"},
		{"sqlite:///data/db.sqlite3", "is absolute", "sqlite:////data/db.sqlite3"},
		{"s3://b/app/*", "%2A for * to", "s3://b/app/%2A"},
		{"s3://b?endpoint=https://h/b/p", "contain the bucket", "s3://b?endpoint=https://b.example/s3"},
		{"s3://b?endpoint=https%3A%2F%2Fh%2Fb%2Fp&path_style=true", "%62 for", "s3://b?endpoint=https://h/%62/p"},
		{"s3://other", "contain the bucket", "s3://other?path_style=true"},
	} {
		if err := parse(tt.url); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: got %v, want an error with %q", tt.url, err, tt.want)
		}
		if err := parse(tt.clear); err != nil {
			t.Errorf("%s: %v", tt.clear, err)
		}
	}
}

func TestEscapedPathsAreAccepted(t *testing.T) {
	for _, path := range []string{"/a b/?#%", "/PATH/__X__/.../YOUR_APP", "/[prod]/{db}/*", "/$HOME/a,epoch=3;\r", "/café/…", "/a:b"} {
		if u, err := ParseLocal("sqlite:"+EscapePath(path), "sqlite"); err != nil || u.Path != path {
			t.Errorf("%q is escaped as %q, which gives %+v, %v", path, EscapePath(path), u, err)
		}
	}
}

func parse(raw string) (err error) {
	if Lookup(raw).Embedded {
		_, err = ParseLocal(raw, "sqlite")
	} else {
		_, err = ParseServer(raw)
	}
	return err
}
