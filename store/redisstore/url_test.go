package redisstore

import (
	"crypto/tls"
	"errors"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
)

// noEnv is an environment without variables.
func noEnv(string) string { return "" }

// inFile returns the path of a new file with this content.
func inFile(t testing.TB, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestAddress(t *testing.T) {
	type address struct {
		network, addr  string
		db             int
		user, password string
		where          string
	}
	for url, want := range map[string]address{
		"redis://my-host.example":          {"tcp", "my-host.example:6379", 0, "", "", "redis://my-host.example:6379"},
		"redis://10.0.0.1:6380/15":         {"tcp", "10.0.0.1:6380", 15, "", "", "redis://10.0.0.1:6380/15"},
		"redis://[::1]":                    {"tcp", "[::1]:6379", 0, "", "", "redis://[::1]:6379"},
		"redis://[fe80::1%25eth0]:1":       {"tcp", "[fe80::1%eth0]:1", 0, "", "", "redis://[fe80::1%eth0]:1"},
		"rediss://host:1":                  {"tcp", "host:1", 0, "", "", "rediss://host:1"},
		"redis://:pw@host":                 {"tcp", "host:6379", 0, "", "pw", "redis://host:6379"},
		"redis://ann:pw@host:1/2":          {"tcp", "host:1", 2, "ann", "pw", "redis://host:1/2"},
		"redis://ann:p:w@host":             {"tcp", "host:6379", 0, "ann", "p:w", "redis://host:6379"},
		"redis://a%40b:%23%25%2F%3F@host":  {"tcp", "host:6379", 0, "a@b", "#%/?", "redis://host:6379"},
		"redis://:p+w@host":                {"tcp", "host:6379", 0, "", "p+w", "redis://host:6379"},
		"redis+unix:///run/redis.sock":     {"unix", "/run/redis.sock", 0, "", "", "redis+unix:///run/redis.sock"},
		"redis+unix:///a%20%40?db=3":       {"unix", "/a @", 3, "", "", "redis+unix:///a @?db=3"},
		"redis+unix://ann:pw@/a/b?db=0":    {"unix", "/a/b", 0, "ann", "pw", "redis+unix:///a/b"},
		"redis+unix://:p%2Fw@/a/b?prefix=": {},
	} {
		s, err := parse(url, noEnv)
		if want == (address{}) {
			if err == nil {
				t.Errorf("%s has no error", url)
			}
			continue
		}
		if err != nil {
			t.Errorf("%s: %v", url, err)
			continue
		}
		o := s.redis
		if got := (address{o.Network, o.Addr, o.DB, o.Username, o.Password, s.where}); got != want {
			t.Errorf("%s is %+v, want %+v", url, got, want)
		}
	}
}

func TestManyHosts(t *testing.T) {
	type address struct {
		addrs, master string
		db            int
		password      string
		where         string
	}
	for url, want := range map[string]address{
		"redis+sentinel://a,b:1,[::1]/mm":        {"a:26379 b:1 [::1]:26379", "mm", 0, "", "redis+sentinel://a:26379,b:1,[::1]:26379/mm"},
		"redis+sentinel://a/mm/":                 {"a:26379", "mm", 0, "", "redis+sentinel://a:26379/mm"},
		"redis+sentinel://ann:p%2Cw@a,b/m-1.x/3": {"a:26379 b:26379", "m-1.x", 3, "p,w", "redis+sentinel://a:26379,b:26379/m-1.x/3"},
		"rediss+sentinel://a/mm":                 {"a:26379", "mm", 0, "", "rediss+sentinel://a:26379/mm"},
		"redis+cluster://:pw@a,b:1":              {"a:6379 b:1", "", 0, "pw", "redis+cluster://a:6379,b:1"},
		"redis+cluster://a/?prefix=x":            {"a:6379", "", 0, "", "redis+cluster://a:6379"},
		"rediss+cluster://a,b":                   {"a:6379 b:6379", "", 0, "", "rediss+cluster://a:6379,b:6379"},
		"redlock://a,b:1,[::1]":                  {"a:6379 b:1 [::1]:6379", "", 0, "", "redlock://a:6379,b:1,[::1]:6379"},
		"redlock://ann:p%2Cw@a,b,c/2":            {"a:6379 b:6379 c:6379", "", 2, "p,w", "redlock://a:6379,b:6379,c:6379/2"},
		"redlocks://a,b,c":                       {"a:6379 b:6379 c:6379", "", 0, "", "redlocks://a:6379,b:6379,c:6379"},
	} {
		s, err := parse(url, noEnv)
		if err != nil {
			t.Errorf("%s: %v", url, err)
			continue
		}
		if got := (address{strings.Join(s.addrs, " "), s.master, s.redis.DB, s.redis.Password, s.where}); got != want {
			t.Errorf("%s is %+v, want %+v", url, got, want)
		}
		if secure := strings.HasPrefix(url, "rediss") || strings.HasPrefix(url, "redlocks"); secure != (s.redis.TLSConfig != nil) {
			t.Errorf("%s has the TLS configuration %+v", url, s.redis.TLSConfig)
		}
	}
}

func TestParameters(t *testing.T) {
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
		s, err := parse("redis://host?"+query, noEnv)
		if want.Peers == "not reached" {
			if err == nil {
				t.Errorf("%s has no error", query)
			}
			continue
		}
		got := s.options
		if err != nil || got.Layout != want.Layout || got.Prefix != want.Prefix || got.Tokens != want.Tokens ||
			got.TokenTTL != want.TokenTTL || got.Peers != want.Peers || got.Client.Timeout != want.Client.Timeout {
			t.Errorf("%s is %+v, %v: want %+v", query, got, err, want)
		}
	}
}

// TestBadURL: an error says what is wrong and what to write, and nothing of what
// might be a password: the secrets here all have "s3cr3t" in them.
func TestBadURL(t *testing.T) {
	for url, says := range map[string]string{
		"":                               "start with redis://",
		"redis":                          "start with redis://",
		"redis:host":                     "start with redis://",
		"sqlite:/a":                      "start with redis://",
		"redis+tls://host":               "start with redis://",
		"redis+sentinels://host/m":       "start with redis://",
		"rediss+unix:///a":               "start with redis://",
		"REDIS://host":                   "start with redis://",
		"redis://:s3cr3t#s3cr3t@host":    "write %23, also in a password",
		"redis://host/1#x":               "write %23, also in a password",
		"redis://:s3cr3t@s3cr3t@host":    "write it %40",
		"redis://:s3cr3t/s3cr3t@host":    "write it %40",
		"redis://:s3cr3t?s3cr3t@host":    "write it %40",
		"redis://:1?layout=s3cr3t@host":  "write it %40",
		"redis://:s3cr3t%zz@host":        "write %25",
		"redis://s3cr3t%:x@host":         "write %25",
		"redis://":                       "names no host",
		"redis:///1":                     "names no host",
		"redis://?timeout=1s":            "names no host",
		"redis://:7000":                  "names no host",
		"redis://:s3cr3t@":               "names no host",
		"redis+cluster://host,":          "names no host",
		"redis://:s3cr3t":                "a port that is not a number from 1 to 65535",
		"redis://host:s3cr3t/1":          "a port that is not a number from 1 to 65535",
		"redis://host:":                  "a port that is not a number from 1 to 65535",
		"redis://host:0":                 "a port that is not a number from 1 to 65535",
		"redis://host:65536":             "a port that is not a number from 1 to 65535",
		"redis://host:-1":                "a port that is not a number from 1 to 65535",
		"redis://::1":                    "put an IPv6 address in brackets",
		"redis://a:s3cr3t:1":             "put an IPv6 address in brackets",
		"redis://[::1":                   "write one as in [::1]",
		"redis://[127.0.0.1]":            "write one as in [::1]",
		"redis://[s3cr3t]:1":             "write one as in [::1]",
		"redis://[::1]x:1":               "write one as in [::1]",
		"redis://a,b":                    "name one host",
		"redis://a:1,b:2":                "name one host",
		"redis://s3cr3t!":                "name one host",
		"redis://ho st":                  "name one host",
		"redis://hö":                     "name one host",
		"redis://host/x":                 `database "x" is no number`,
		"redis://host/-1":                `database "-1" is no number`,
		"redis://host/+1":                `database "+1" is no number`,
		"redis://host/1/2":               `database "1/2" is no number`,
		"redis://host//":                 `database "/" is no number`,
		"redis://host/4294967296":        `database "4294967296" is no number`,
		"redis://host?db=1":              "write redis://HOST/NUMBER",
		"redis+sentinel://a,b":           "no name of a master",
		"redis+sentinel://a,b/":          "no name of a master",
		"redis+sentinel://a,b//1":        "no name of a master",
		"redis+sentinel://a,b/s3cr3t!":   "no name of a master",
		"redis+sentinel://a,b/m/x":       `database "x" is no number`,
		"redis+sentinel://a,b:x/m":       "a port that is not a number",
		"redis+sentinel://a;b/m":         "name hosts with a comma between them",
		"redis+sentinel://:s3cr3t,b/m":   "a port that is not a number",
		"redis+sentinel://a/m?db=1":      "write redis+sentinel://HOST/MASTER/NUMBER",
		"redis+sentinel://a/m?tls_ca=/a": "write rediss+sentinel:// for TLS",
		"redis+sentinel://a/m?sentinel_password=s3cr3t":   "sentinel_password_file, sentinel_user",
		"redis+sentinel://a/m?sentinel_user=x":            "set HOLDFAST_SENTINEL_PASSWORD or the parameter sentinel_password_file",
		"redis://host?sentinel_user=x":                    "write redis+sentinel://",
		"redlock://a,b,c?max_ttl=1ms":                     `max_ttl "1ms" is no time from 1s on`,
		"redlock://a,b,c?quarantine=yes":                  `quarantine "yes" is neither on nor off`,
		"redlock://a,b,c?tls_ca=/a":                       "write redlocks:// for TLS",
		"redis://host?max_ttl=1m":                         "write redlock://",
		"redis+cluster://a,b/1":                           "a Redis Cluster has no databases",
		"redis+cluster://a,b?db=1":                        "a Redis Cluster has no databases",
		"redis+cluster://a?tls_ca=/a":                     "write rediss+cluster:// for TLS",
		"redis+unix:///a?db=x":                            `database "x" is no number`,
		"redis+unix://host/a":                             "whole path after redis+unix://",
		"redis+unix://a.sock":                             "whole path after redis+unix://",
		"redis+unix://":                                   "redis+unix:///path/of/socket",
		"redis+unix:///":                                  "redis+unix:///path/of/socket",
		"redis+unix:///a%00":                              "redis+unix:///path/of/socket",
		"redis+unix:///a%zz":                              "redis+unix:///path/of/socket",
		"redis://host?password=s3cr3t":                    `parameter "password" is unknown: use one of layout, password_file, peers, prefix, replicas, replicas_timeout, timeout, token_ttl, tokens`,
		"rediss://host?x=s3cr3t":                          "tls_ca, tls_cert, tls_insecure, tls_key, tls_server_name",
		"redis+unix:///a?x=s3cr3t":                        "use one of db, layout",
		"redis://host?Layout=hash":                        `parameter "Layout" is unknown`,
		"redis://host?":                                   "",
		"redis://host?layout":                             "parameter layout is empty",
		"redis://host?prefix=":                            "parameter prefix is empty",
		"redis://host?layout=hash;x=y":                    "%3B for a ;",
		"redis://host?prefix=%zz":                         "%25 for a %",
		"redis://host?prefix=a&prefix=b":                  "parameter prefix is given 2 times",
		"redis://host?layout=list":                        `layout "list" is unknown: use hash or string`,
		"redis://host?tokens=java":                        `tokens "java" is unknown: use own or redisson`,
		"redis://host?peers=some":                         `peers "some" is unknown`,
		"redis://host?prefix=a%7B":                        "prefix",
		"redis://host?prefix=a%0A":                        "prefix",
		"redis://host?token_ttl=1":                        `token_ttl "1" is no time`,
		"redis://host?token_ttl=-1":                       `token_ttl "-1" is no time`,
		"redis://host?token_ttl=-1ns":                     `token_ttl "-1ns" is no time`,
		"redis://host?token_ttl=1s":                       "at least 1m",
		"redis://host?replicas=-1":                        `replicas "-1" is no number`,
		"redis://host?replicas=all":                       `replicas "all" is no number`,
		"redis://host?replicas=1&replicas_timeout=1":      `replicas_timeout "1" is no time`,
		"redis://host?replicas=1&replicas_timeout=1us":    "at least 1ms",
		"redis://host?replicas_timeout=1s":                "no effect without replicas",
		"redis://host?timeout=0":                          `timeout "0" is no time above 0`,
		"redis://host?timeout=-1s":                        `timeout "-1s" is no time above 0`,
		"redis://host?timeout=3":                          `timeout "3" is no time above 0`,
		"redis://host?tls_ca=/a":                          "write rediss:// for TLS",
		"redis+unix:///a?tls_insecure=1":                  "write rediss:// for TLS",
		"rediss://host?tls_insecure=yes":                  `tls_insecure "yes" is neither true nor false`,
		"rediss://host?tls_cert=/a":                       "tls_cert and tls_key belong together",
		"rediss://host?tls_key=/a":                        "tls_cert and tls_key belong together",
		"rediss://host?tls_ca=/none":                      "tls_ca: open /none",
		"redis://s3cr3t@host":                             "there is a user but no password: set HOLDFAST_REDIS_PASSWORD",
		"redis://s3cr3t:@host":                            "there is a user but no password: set HOLDFAST_REDIS_PASSWORD",
		"redis://h?password_file=/none":                   "password_file: open /none",
		"redis://:s3cr3t@h?password_file=/none":           "both a password and password_file",
		"rediss://host?tls_insecure=true&tls_ca=/a":       "accepts any certificate",
		"rediss://h?tls_insecure=true&tls_server_name=a":  "accepts any certificate",
		"redis://host?layout=string&tokens=redisson":      "tokens=redisson belongs to layout=hash",
		"rediss://host?tls_cert=/none&tls_key=/none":      `tls_cert "/none" with tls_key "/none": open /none`,
		"redis://ann:s3cr3t@host?timeout=1s&unknown=what": `parameter "unknown" is unknown`,
	} {
		_, err := parse(url, noEnv)
		switch {
		case says == "":
			if err != nil {
				t.Errorf("%s: %v", url, err)
			}
		case !errors.Is(err, holdfast.ErrInvalid) || !strings.Contains(err.Error(), says):
			t.Errorf("%s said %v: want ErrInvalid with %q", url, err, says)
		case strings.Contains(err.Error(), "s3cr3t"):
			t.Errorf("%s said %v: that is a secret", url, err)
		}
	}
}

func TestCredentials(t *testing.T) {
	file := url.QueryEscape(inFile(t, "from file\n"))
	for _, c := range []struct{ url, user, password, wantUser, wantPassword string }{
		{"redis://h", "", "", "", ""},
		{"redis://h", "", "env", "", "env"},
		{"redis://h", "ann", "env", "ann", "env"},
		{"redis://bob@h", "ann", "env", "bob", "env"},
		{"redis://bob:url@h", "ann", "env", "bob", "url"},
		{"redis://:url@h", "ann", "env", "", "url"},
		{"redis://h?password_file=" + file, "", "env", "", "from file"},
		{"redis://bob@h?password_file=" + file, "ann", "env", "bob", "from file"},
		{"redis+unix://bob@/s?password_file=" + file, "", "", "bob", "from file"},
	} {
		s, err := parse(c.url, func(name string) string {
			return map[string]string{userVariable: c.user, passwordVariable: c.password}[name]
		})
		if err != nil {
			t.Errorf("%s: %v", c.url, err)
			continue
		}
		if s.redis.Username != c.wantUser || s.redis.Password != c.wantPassword {
			t.Errorf("%s with %q and %q in the environment is %q, %q: want %q, %q",
				c.url, c.user, c.password, s.redis.Username, s.redis.Password, c.wantUser, c.wantPassword)
		}
	}
}

// TestSentinelCredentials: the sentinels have a user and password of their own.
func TestSentinelCredentials(t *testing.T) {
	file := url.QueryEscape(inFile(t, "from file\n"))
	env := map[string]string{userVariable: "ann", passwordVariable: "server's"}
	for _, c := range []struct{ query, user, password, wantUser, wantPassword string }{
		{"", "", "", "", ""},
		{"", "bob", "env", "bob", "env"},
		{"?sentinel_user=eve", "bob", "env", "eve", "env"},
		{"?sentinel_password_file=" + file, "", "env", "", "from file"},
		{"?sentinel_user=eve&sentinel_password_file=" + file, "bob", "env", "eve", "from file"},
	} {
		env[sentinelUserVariable], env[sentinelPasswordVariable] = c.user, c.password
		s, err := parse("redis+sentinel://a,b/m"+c.query, func(name string) string { return env[name] })
		if want := (credentials{c.wantUser, c.wantPassword}); err != nil || s.sentinel != want {
			t.Errorf("%+v: the sentinels get %+v, %v, want %+v", c, s.sentinel, err, want)
		}
		if s.redis.Username != "ann" || s.redis.Password != "server's" {
			t.Errorf("%+v: the server gets %q, %q", c, s.redis.Username, s.redis.Password)
		}
	}
}

func TestPasswordFile(t *testing.T) {
	for content, want := range map[string]string{
		"pw":           "pw",
		"pw\n":         "pw",
		"pw\r\n":       "pw",
		" p w \n":      " p w ",
		"p\nw\n":       "p\nw",
		"p#w?/@%\n":    "p#w?/@%",
		"\n":           "",
		"":             "",
		"\xff\x00\xfe": "\xff\x00\xfe",
	} {
		file := inFile(t, content)
		s, err := parse("redis://h?password_file="+url.QueryEscape(file), noEnv)
		switch {
		case want == "":
			if !errors.Is(err, holdfast.ErrInvalid) || !strings.Contains(err.Error(), file) {
				t.Errorf("%q is %v: want ErrInvalid with the file's name", content, err)
			}
		case err != nil:
			t.Errorf("%q: %v", content, err)
		case s.redis.Password != want:
			t.Errorf("%q is the password %q, want %q", content, s.redis.Password, want)
		}
	}
	_, err := parse("redis://h?password_file=/none", noEnv)
	if !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a missing file is %v", err)
	}
}

func TestTLS(t *testing.T) {
	s, err := parse("rediss://host.example:1", noEnv)
	if err != nil {
		t.Fatal(err)
	}
	if c := s.redis.TLSConfig; c == nil || c.MinVersion != tls.VersionTLS12 || c.ServerName != "host.example" ||
		c.InsecureSkipVerify || c.RootCAs != nil || c.Certificates != nil {
		t.Errorf("rediss:// alone is %+v", c)
	}
	if s, err = parse("rediss://host?tls_server_name=other", noEnv); err != nil || s.redis.TLSConfig.ServerName != "other" {
		t.Errorf("tls_server_name is %+v, %v", s.redis, err)
	}
	if s, err = parse("rediss://host?tls_insecure=true", noEnv); err != nil || !s.redis.TLSConfig.InsecureSkipVerify {
		t.Errorf("tls_insecure=true is %+v, %v", s.redis, err)
	}
	if s, err = parse("redis://host", noEnv); err != nil || s.redis.TLSConfig != nil {
		t.Errorf("redis:// is %+v, %v", s.redis, err)
	}
	junk := inFile(t, "-----BEGIN NOTHING-----\ns3cr3t\n")
	for query, says := range map[string]string{
		"tls_ca=" + url.QueryEscape(junk):                                         "has no certificate in PEM form",
		"tls_cert=" + url.QueryEscape(junk) + "&tls_key=" + url.QueryEscape(junk): "name a certificate and its key",
	} {
		_, err := parse("rediss://host?"+query, noEnv)
		if !errors.Is(err, holdfast.ErrInvalid) || !strings.Contains(err.Error(), says) ||
			!strings.Contains(err.Error(), junk) || strings.Contains(err.Error(), "s3cr3t") {
			t.Errorf("%s said %v: want ErrInvalid, the file and %q", query, err, says)
		}
	}
}

// FuzzParse: whatever a URL is, its error says nothing of the password.
func FuzzParse(f *testing.F) {
	for _, password := range []string{"", "#", "?", "@", "/", "%", "%zz", ":", "[", "a b", "&x=", "é\xff\x00"} {
		for _, u := range []string{"redis:// @host", "rediss://ann: @[::1]:1/2", "redis+unix://: @/s?db=1", "redis+sentinel://: @a,b:1/m/2", "redis+cluster://: @a,b", "redlock://: @a,b,c/1", "x: @", " "} {
			before, after, _ := strings.Cut(u, " ")
			f.Add(before, password, after)
		}
	}
	const secret = "s3cr3t"
	f.Fuzz(func(t *testing.T, before, password, after string) {
		if strings.Contains(before+after, secret) || strings.Contains(after, "_file=") || strings.Contains(after, "tls_") {
			t.Skip("not applicable: the rest of the URL is no secret, and no file is to be read")
		}
		if i := strings.Index(before, "://"); i >= 0 && strings.ContainsAny(before[i+3:], "/?") {
			t.Skip("not applicable: the password is in the path or the parameters")
		}
		if !strings.Contains(after, "@") {
			after = "@" + after
		}
		for _, p := range []string{secret + password + secret, url.QueryEscape(secret + password + secret)} {
			s, err := parse(before+p+after, noEnv)
			if err != nil && (strings.Contains(err.Error(), secret) || !errors.Is(err, holdfast.ErrInvalid)) {
				t.Errorf("parse(%q) said %v", before+p+after, err)
			}
			if err == nil && s.redis.Addr == "" {
				t.Errorf("parse(%q) has no address", before+p+after)
			}
		}
	})
}
