package storeurl

import (
	"strings"
	"testing"
)

func TestWarnings(t *testing.T) {
	t.Setenv("AWS_ENDPOINT_URL_S3", "https://other.s3.example")
	for _, tt := range []struct{ url, want, clear string }{
		{"redis://h?prefix=[prod]", "%5B for [ and %5D for ],", "redis://h?prefix=%5Bprod]"},
		{"redis://h?prefix=__LOCKS__:", "%5F for _,", "redis://h?prefix={tag}"},
		{"redlock://a,b,c?prefix=((env))", "%28 for ( and %29 for ),", "redlock://a,b,c?prefix=%28(env))"},
		{"postgres://h/DATABASE", "%44 for D,", "postgres://h/%44ATABASE?host=[::1]&password=*"},
		{"postgres://h/d?search_path=<name>", "parameter search_path", "postgres://h/d?search_path=%3Cname>"},
		{"mongodb://h/d?collection=YOUR_APP", "%59 for Y,", "mongodb://h/d?appName=YOUR_APP"},
		{"etcd://h/…", "%E2%80%A6 for …,", "etcd://h/%E2%80%A6"},
		{"sqlite:/{app}", "the path", "sqlite:/{3f2504e0-4f89-11d3-9a0c-0305e82c3301}"},
		{"sqlite:epoch=3", "sets no epoch", "sqlite:/epoch=3?epoch=3"},
		{"sqlite:///./locks", "is absolute", "sqlite:///srv/locks"},
		{"sqlite:///app.db", "is absolute", "sqlite:/app.db"},
		{"sqlite:///data/db.sqlite3", "is absolute", "sqlite:////data/db.sqlite3"},
		{"s3://b/app/*", "%2A for *,", "s3://b/app/%2A"},
		{"s3://b?endpoint=https://h/b/p", "contain the bucket", "s3://b?endpoint=https://b.example/s3"},
		{"s3://other", "contain the bucket", "s3://other?path_style=true"},
	} {
		if got := Warnings(tt.url); len(got) != 1 || !strings.Contains(got[0], tt.want) {
			t.Errorf("Warnings(%q) = %q, want one with %q", tt.url, got, tt.want)
		}
		if got := Warnings(tt.clear); got != nil {
			t.Errorf("Warnings(%q) = %q, want none", tt.clear, got)
		}
	}
}
