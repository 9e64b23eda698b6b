package redisstore

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
)

// clearEnv hides any credentials in the developer's environment.
func clearEnv(t testing.TB) {
	for _, name := range []string{"REDIS_USER", "REDIS_PASSWORD", "SENTINEL_USER", "SENTINEL_PASSWORD"} {
		t.Setenv("HOLDFAST_"+name, "")
	}
}

func TestParameters(t *testing.T) {
	clearEnv(t)
	for query, want := range map[string]Options{
		"":                  {},
		"layout=hash":       {Layout: HashLayout},
		"layout=string":     {Layout: StringLayout},
		"prefix=a%26b:":     {Prefix: "a&b:"},
		"prefix=a%20b%2B":   {Prefix: "a b+"},
		"tokens=redisson":   {Tokens: RedissonTokens},
		"token_ttl=48h":     {TokenTTL: 48 * time.Hour},
		"token_ttl=0":       {TokenTTL: -1},
		"token_ttl=0s":      {TokenTTL: -1},
		"peers=none":        {Peers: NoPeers},
		"timeout=1500ms":    {Client: holdfast.Options{Timeout: 1500 * time.Millisecond}},
		"peers=any&prefix=": {Peers: "not reached"},
		"layout=string&prefix=x&timeout=1s&token_ttl=1m&tokens=own": {
			Layout: StringLayout, Prefix: "x", Tokens: OwnTokens,
			TokenTTL: time.Minute, Client: holdfast.Options{Timeout: time.Second},
		},
	} {
		_, got, err := parseURL("redis://host?" + query)
		if want.Peers == "not reached" {
			if err == nil {
				t.Errorf("%s: got no error", query)
			}
			continue
		}
		if err != nil || got.Layout != want.Layout || got.Prefix != want.Prefix || got.Tokens != want.Tokens ||
			got.TokenTTL != want.TokenTTL || got.Peers != want.Peers || got.Client.Timeout != want.Client.Timeout {
			t.Errorf("%s: got %+v, %v; want %+v", query, got, err, want)
		}
	}
}

// Errors give the cause and a remedy, and never include a possible password. Every
// secret here contains "s3cr3t".
func TestBadURL(t *testing.T) {
	clearEnv(t)
	for url, want := range map[string]string{
		"":                               "is empty",
		"redis":                          "not a store URL",
		"redis:host":                     "no // after its scheme",
		"sqlite:/a":                      "start with redis://",
		"redis+tls://host":               "start with redis://",
		"redis+sentinels://host/m":       "start with redis://",
		"rediss+unix:///a":               "start with redis://",
		"REDIS://host":                   "",
		"redis://:s3cr3t#s3cr3t@host":    "%23 for a #",
		"redis://host/1#x":               "%23 for a #",
		"redis://:s3cr3t@s3cr3t@host":    "%40 for @",
		"redis://:s3cr3t/s3cr3t@host":    "%40 for @",
		"redis://:s3cr3t?s3cr3t@host":    "%40 for @",
		"redis://:1?layout=s3cr3t@host":  "%40 for @",
		"redis://:s3cr3t%zz@host":        "%25 for a %",
		"redis://s3cr3t%:x@host":         "%25 for a %",
		"redis://":                       "has no host",
		"redis:///1":                     "has no host",
		"redis://?timeout=1s":            "has no host",
		"redis://:7000":                  "has no host",
		"redis://:s3cr3t@":               "has no host",
		"redis+cluster://host,":          "has no host",
		"redis://:s3cr3t":                "a port that is not a number from 1 to 65535",
		"redis://host:s3cr3t/1":          "a port that is not a number from 1 to 65535",
		"redis://host:":                  "a port that is not a number from 1 to 65535",
		"redis://host:0":                 "a port that is not a number from 1 to 65535",
		"redis://host:65536":             "a port that is not a number from 1 to 65535",
		"redis://host:-1":                "a port that is not a number from 1 to 65535",
		"redis://::1":                    "put an IPv6 address in brackets",
		"redis://a:s3cr3t:1":             "put an IPv6 address in brackets",
		"redis://[::1":                   "use the form [::1]",
		"redis://[127.0.0.1]":            "use the form [::1]",
		"redis://[s3cr3t]:1":             "use the form [::1]",
		"redis://[::1]x:1":               "use the form [::1]",
		"redis://a,b":                    "specify one host",
		"redis://a:1,b:2":                "specify one host",
		"redis://s3cr3t!":                "invalid character",
		"redis://ho st":                  "contains a space",
		"redis://hö":                     "invalid character",
		"redis://host/x":                 "database is not a number",
		"redis://host/-1":                "database is not a number",
		"redis://host/+1":                "database is not a number",
		"redis://host/1/2":               "database is not a number",
		"redis://host//":                 "database is not a number",
		"redis://host/4294967296":        "database is not a number",
		"redis://host?db=1":              "",
		"redis+sentinel://a,b":           "no valid master name",
		"redis+sentinel://a,b/":          "no valid master name",
		"redis+sentinel://a,b//1":        "no valid master name",
		"redis+sentinel://a,b/s3cr3t!":   "no valid master name",
		"redis+sentinel://a,b/m/x":       "database is not a number",
		"redis+sentinel://a,b:x/m":       "a port that is not a number",
		"redis+sentinel://a;b/m":         "separate hosts with commas",
		"redis+sentinel://:s3cr3t,b/m":   "a port that is not a number",
		"redis+sentinel://a/m?db=1":      "",
		"redis+sentinel://a/m?tls_ca=/a": "use rediss+sentinel:// for TLS",
		"redis+sentinel://a/m?sentinel_password=s3cr3t":   "use sentinel_password_file",
		"redis+sentinel://a/m?sentinel_user=x":            "set HOLDFAST_SENTINEL_PASSWORD",
		"redis://host?sentinel_user=x":                    "only to redis+sentinel://",
		"redlock://a,b,c?max_ttl=1ms":                     "at least 1s",
		"redlock://a,b,c?quarantine=yes":                  "quarantine is neither on nor off",
		"redlock://a,b,c?tls_ca=/a":                       "use redlocks:// for TLS",
		"redis://host?max_ttl=1m":                         "only to redlock://",
		"redis+cluster://a,b/1":                           "does not support databases",
		"redis+cluster://a,b?db=1":                        "does not support databases",
		"redis+cluster://a?tls_ca=/a":                     "use rediss+cluster:// for TLS",
		"redis+unix:///a?db=x":                            "database is not a number",
		"redis+unix://host/a":                             "absolute path after redis+unix://",
		"redis+unix://a.sock":                             "absolute path after redis+unix://",
		"redis+unix://":                                   "redis+unix:///path/to/socket",
		"redis+unix:///":                                  "redis+unix:///path/to/socket",
		"redis+unix:///a%00":                              "redis+unix:///path/to/socket",
		"redis+unix:///a%zz":                              "%25 for a %",
		"redis://host?password=s3cr3t":                    "",
		"rediss://host?x=s3cr3t":                          "parameter x is unknown",
		"redis+unix:///a?x=s3cr3t":                        "parameter x is unknown",
		"redis://host?Layout=hash":                        "did you mean layout?",
		"redis://host?":                                   "",
		"redis://host?layout":                             "parameter layout is empty",
		"redis://host?prefix=":                            "parameter prefix is empty",
		"redis://host?layout=hash;x=y":                    "%3B for a semicolon",
		"redis://host?prefix=%zz":                         "%25 for a %",
		"redis://host?prefix=a&prefix=b":                  "parameter prefix is repeated",
		"redis://host?layout=list":                        "layout has an unknown value; use hash or string",
		"redis://host?tokens=java":                        "tokens has an unknown value; use own or redisson",
		"redis://host?peers=some":                         "peers has an unknown value",
		"redis://host?prefix=a%7B":                        "prefix",
		"redis://host?prefix=a%0A":                        "prefix",
		"redis://host?token_ttl=1":                        "missing unit",
		"redis://host?token_ttl=-1":                       "token_ttl is negative",
		"redis://host?token_ttl=-1ns":                     "token_ttl is negative",
		"redis://host?token_ttl=1s":                       "at least 1m",
		"redis://host?replicas=-1":                        "replicas is not a number",
		"redis://host?replicas=all":                       "replicas is not a number",
		"redis://host?replicas=1&replicas_timeout=1":      "missing unit",
		"redis://host?replicas=1&replicas_timeout=1us":    "at least 1ms",
		"redis://host?replicas_timeout=1s":                "no effect without replicas",
		"redis://host?timeout=0":                          "timeout is not positive",
		"redis://host?timeout=-1s":                        "timeout is not positive",
		"redis://host?timeout=3":                          "missing unit",
		"redis://host?tls_ca=/a":                          "use rediss:// for TLS",
		"redis+unix:///a?tls_insecure=1":                  "no effect on a socket",
		"rediss://host?tls_insecure=yes":                  "must be true or false",
		"rediss://host?tls_cert=/a":                       "tls_cert and tls_key must be set together",
		"rediss://host?tls_key=/a":                        "tls_cert and tls_key must be set together",
		"rediss://host?tls_ca=/none":                      "tls_ca: no such file",
		"redis://s3cr3t@host":                             "a user is set without a password, and HOLDFAST_REDIS_PASSWORD is empty",
		"redis://s3cr3t:@host":                            "a user is set without a password, and HOLDFAST_REDIS_PASSWORD is empty",
		"redis://h?password_file=/none":                   "password_file: no such file",
		"redis://:s3cr3t@h?password_file=/none":           "both a password and password_file",
		"rediss://host?tls_insecure=true&tls_ca=/a":       "accepts any certificate",
		"rediss://h?tls_insecure=true&tls_server_name=a":  "accepts any certificate",
		"redis://host?layout=string&tokens=redisson":      "tokens=redisson requires layout=hash",
		"rediss://host?tls_cert=/none&tls_key=/none":      "tls_cert: no such file",
		"redis://ann:s3cr3t@host?timeout=1s&unknown=what": "parameter unknown is unknown",
	} {
		_, _, err := parseURL(url)
		switch {
		case want == "":
			if err != nil {
				t.Errorf("%s: %v", url, err)
			}
		case !errors.Is(err, holdfast.ErrInvalid) || !strings.Contains(err.Error(), want):
			t.Errorf("%s: got %v, want ErrInvalid with %q", url, err, want)
		case strings.Contains(err.Error(), "s3cr3t"):
			t.Errorf("%s: the error leaks a secret: %v", url, err)
		}
	}
}
