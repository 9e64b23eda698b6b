package etcdstore

import (
	"strings"
	"testing"

	"go.etcd.io/etcd/client/v3/namespace"

	"github.com/holdfast-go/holdfast"
)

func TestURL(t *testing.T) {
	for rest, want := range map[string]string{
		"": "", "/": "", "/locks": "/locks/", "/locks/": "/locks/", "/a/b": "/a/b/", "?prefix=app:": "app:", "/?prefix=/": "/",
	} {
		c := must(parseURL("etcd://u@a,b:1,[::1]"+rest, func(name string) string { return name }))(t)
		wantEqual(t, "prefix of "+rest, c.prefix, want)
		wantEqual(t, "addresses", strings.Join(c.Addrs, " "), "a:2379 b:1 [::1]:2379")
		wantEqual(t, "password", c.Password.Candidates()[0], "HOLDFAST_ETCD_PASSWORD")
	}
}

func TestInvalidURL(t *testing.T) {
	for url, text := range map[string]string{
		"redis://h":                         "etcd://",
		"etcd:///locks":                     "no host",
		"etcd://h/a//b":                     "contains //",
		"etcd://h/a?prefix=b":               "keep the one",
		"etcd://h?prefix=":                  "is empty",
		"etcd://h?prefx=secret":             "did you mean prefix",
		"etcd://h?tls=true&tls=true":        "repeated",
		"etcd://h?tls=secret":               "true or false",
		"etcd://h?tls_ca=secret":            "set tls=true",
		"etcd://h?timeout=0s":               "positive",
		"etcd://secret@h":                   passwordEnv,
		"etcd://:secret@h":                  "without a user",
		"etcd://u:secret@h?password_file=f": "remove the password",
	} {
		_, err := parseURL(url, noEnv)
		wantError(t, err, holdfast.ErrInvalid, text)
		wantEqual(t, url+" is quoted", strings.Contains(err.Error(), "secret"), false)
	}
}

func TestNew(t *testing.T) {
	f := newFixture(t)
	c := must(New(f.raw, nil))(t)
	check(t, c.Close(t.Context()))
	wantEqual(t, "keys read after Close", f.keys(), 0)

	wantError(t, errorOf(New(nil, nil)), holdfast.ErrInvalid, "nil")
	f.raw.KV = namespace.NewKV(f.raw.KV, "app/")
	wantError(t, errorOf(New(f.raw, nil)), holdfast.ErrInvalid, "Options.Prefix")
}
