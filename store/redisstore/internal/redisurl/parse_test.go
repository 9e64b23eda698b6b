package redisurl

import (
	"crypto/tls"
	"errors"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
)

// noEnv is an environment without variables.
func noEnv(string) string { return "" }

// tempFile returns the path of a new file with the given content.
func tempFile(t testing.TB, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}

func password(c Config) string {
	_, password := c.Redis.CredentialsProvider()
	return password
}

// String returns the URL without its credentials and options.
func (c Config) String() string {
	base, db := c.scheme.name+"://"+strings.Join(c.Addrs, ","), ""
	if c.Redis.DB > 0 {
		db = "/" + strconv.Itoa(c.Redis.DB)
	}
	switch {
	case c.scheme.topology == topologySentinel:
		return base + "/" + c.Master + db
	case c.scheme.topology == topologySocket && db != "":
		return base + "?db=" + db[1:]
	}
	return base + db
}

func TestAddress(t *testing.T) {
	type address struct {
		network, addr  string
		db             int
		user, password string
		display        string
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
		config, err := Parse(url, noEnv)
		if want == (address{}) {
			if err == nil {
				t.Errorf("%s: got no error", url)
			}
			continue
		}
		if err != nil {
			t.Errorf("%s: %v", url, err)
			continue
		}
		o := config.Redis
		if got := (address{o.Network, o.Addr, o.DB, o.Username, password(config), config.String()}); got != want {
			t.Errorf("Parse(%q) = %+v, want %+v", url, got, want)
		}
	}
}

func TestManyHosts(t *testing.T) {
	type address struct {
		addrs, master string
		db            int
		password      string
		display       string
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
		config, err := Parse(url, noEnv)
		if err != nil {
			t.Errorf("%s: %v", url, err)
			continue
		}
		if got := (address{strings.Join(config.Addrs, " "), config.Master, config.Redis.DB, password(config), config.String()}); got != want {
			t.Errorf("Parse(%q) = %+v, want %+v", url, got, want)
		}
		if secure := strings.HasPrefix(url, "rediss") || strings.HasPrefix(url, "redlocks"); secure != (config.Redis.TLSConfig != nil) {
			t.Errorf("%s has the TLS configuration %+v", url, config.Redis.TLSConfig)
		}
	}
}

func TestCredentials(t *testing.T) {
	file := url.QueryEscape(tempFile(t, "from file\n"))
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
		config, err := Parse(c.url, func(name string) string {
			return map[string]string{userEnv: c.user, passwordEnv: c.password}[name]
		})
		if err != nil {
			t.Errorf("%s: %v", c.url, err)
			continue
		}
		if config.Redis.Username != c.wantUser || password(config) != c.wantPassword {
			t.Errorf("%s with %q and %q in the environment: got %q, %q; want %q, %q",
				c.url, c.user, c.password, config.Redis.Username, password(config), c.wantUser, c.wantPassword)
		}
	}
}

// Sentinels have separate credentials.
func TestSentinelCredentials(t *testing.T) {
	file := url.QueryEscape(tempFile(t, "from file\n"))
	env := map[string]string{userEnv: "ann", passwordEnv: "server's"}
	for _, c := range []struct{ query, user, password, wantUser, wantPassword string }{
		{"", "", "", "", ""},
		{"", "bob", "env", "bob", "env"},
		{"?sentinel_user=eve", "bob", "env", "eve", "env"},
		{"?sentinel_password_file=" + file, "", "env", "", "from file"},
		{"?sentinel_user=eve&sentinel_password_file=" + file, "bob", "env", "eve", "from file"},
	} {
		env[sentinelUserEnv], env[sentinelPasswordEnv] = c.user, c.password
		config, err := Parse("redis+sentinel://a,b/m"+c.query, func(name string) string { return env[name] })
		if user, pw := config.sentinel.current(); err != nil || user != c.wantUser || pw != c.wantPassword {
			t.Errorf("%+v: the sentinels get %q, %q, %v", c, user, pw, err)
		}
		if config.Redis.Username != "ann" || password(config) != "server's" {
			t.Errorf("%+v: the server gets %q, %q", c, config.Redis.Username, password(config))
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
		"\xff\x00\xfe": "",
	} {
		file := tempFile(t, content)
		config, err := Parse("redis://h?password_file="+url.QueryEscape(file), noEnv)
		switch {
		case want == "":
			if !errors.Is(err, holdfast.ErrInvalid) || !strings.Contains(err.Error(), file) {
				t.Errorf("%q: got %v, want ErrInvalid with the file's name", content, err)
			}
		case err != nil:
			t.Errorf("%q: %v", content, err)
		case !slices.Contains(config.server.password.Candidates(), want):
			t.Errorf("%q: got password %q, want %q", content, password(config), want)
		}
	}
	_, err := Parse("redis://h?password_file=/none", noEnv)
	if !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("missing file: got %v, want fs.ErrNotExist", err)
	}
}

func TestTLS(t *testing.T) {
	config, err := Parse("rediss://host.example:1", noEnv)
	if err != nil {
		t.Fatal(err)
	}
	if c := config.Redis.TLSConfig; c == nil || c.MinVersion != tls.VersionTLS12 || c.ServerName != "host.example" ||
		c.InsecureSkipVerify || c.RootCAs != nil || c.Certificates != nil {
		t.Errorf("rediss:// alone: got %+v", c)
	}
	if config, err = Parse("rediss://host?tls_server_name=other", noEnv); err != nil || config.Redis.TLSConfig.ServerName != "other" {
		t.Errorf("tls_server_name: got %+v, %v", config.Redis, err)
	}
	if config, err = Parse("rediss://host?tls_insecure=true", noEnv); err != nil || !config.Redis.TLSConfig.InsecureSkipVerify {
		t.Errorf("tls_insecure=true: got %+v, %v", config.Redis, err)
	}
	if config, err = Parse("redis://host", noEnv); err != nil || config.Redis.TLSConfig != nil {
		t.Errorf("redis://: got %+v, %v", config.Redis, err)
	}
	junk := tempFile(t, "-----BEGIN NOTHING-----\ns3cr3t\n")
	for query, want := range map[string]string{
		"tls_ca=" + url.QueryEscape(junk):                                         "contains no PEM or DER certificate",
		"tls_cert=" + url.QueryEscape(junk) + "&tls_key=" + url.QueryEscape(junk): "specify a certificate",
	} {
		_, err := Parse("rediss://host?"+query, noEnv)
		if !errors.Is(err, holdfast.ErrInvalid) || !strings.Contains(err.Error(), want) ||
			!strings.Contains(err.Error(), junk) || strings.Contains(err.Error(), "s3cr3t") {
			t.Errorf("%s: got %v, want ErrInvalid, the file and %q", query, err, want)
		}
	}
}
