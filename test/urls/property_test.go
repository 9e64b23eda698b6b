package urls

import (
	"errors"
	"fmt"
	"net/url"
	"reflect"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	_ "github.com/holdfast-go/holdfast/store/etcdstore"
	_ "github.com/holdfast-go/holdfast/store/k8sstore"
	"github.com/holdfast-go/holdfast/store/memstore"
	_ "github.com/holdfast-go/holdfast/store/mongostore"
	_ "github.com/holdfast-go/holdfast/store/mysqlstore"
	_ "github.com/holdfast-go/holdfast/store/postgresstore"
	"github.com/holdfast-go/holdfast/store/redisstore"
	_ "github.com/holdfast-go/holdfast/store/s3store"
	"github.com/holdfast-go/holdfast/store/sqlitestore"
	_ "github.com/holdfast-go/holdfast/store/zkstore"
)

var (
	starts = []string{
		"", "redis://", "rediss://", "valkey://", "unix://", "redis+cluster://", "redis+sentinel://", "redlock://",
		"sqlite:", "memory:", "redis:", "other://", `"redis://`, "postgres://", "mysql://", "zk://", "etcd://",
		"k8s://", "s3://", "mongodb://",
	}
	pieces = []string{
		secret, secret, "h", "1", "6379", "[::1]", ":", "/", "//", "?", "#", "@", ",", ";", "&", "=", "%", "%40", " ", "\r", "'", "$", "{", "é",
		"?prefix=", "&db=", "?layout=", "?timeout=", "?password=", "?system=", "?addr=", "?master_name=", "?ssl=", "?pool_size=",
		"?table=", "?sslmode=", "?port=", "?connect_timeout=", "?tls=", "?session_timeout=",
		"?server=", "?expiry=", "?endpoint=", "?path_style=", "?collection=", "?w=", "?authMechanism=",
	}
	// passwordForms are inputs with a password in place of the *.
	passwordForms = []string{
		"redis://:*@h", "rediss://ann:*@h:1/2?prefix=a", "unix://ann:*@/s", "redis+sentinel://ann:*@a,b/m",
		"redlock://ann:*@a,b,c", "other://ann:*@h/a", "ann:*@h:1", "redis://h:1,password=*,ssl=True", "redis://h/0,password=*",
		"host=h password=*", "redis-cli -a *", "sqlite://ann:*@h/a", "sqlite:/a;Password=*", "redis://h?pwd=*",
		"postgres://ann:*@h/a", "postgresql://ann:*@a,b/a?sslmode=disable", "mysql://ann:*@h/a", "ann:*@tcp(h:1)/a", "zk://ann:*@a,b/a", "etcd://ann:*@a,b",
		"k8s://ann:*@a", "k8s://a?server=https://ann:*@h", "s3://ann:*@b/a", "s3://b?endpoint=http://ann:*@h", "mongodb://ann:*@a,b/a",
	}
)

func drawText(t *rapid.T) string {
	return strings.Join(rapid.SliceOfN(rapid.SampledFrom(pieces), 0, 8).Draw(t, "pieces"), "")
}

// errorsOf returns what each parser says about raw.
func errorsOf(t rapid.TB, raw string) (texts []string) {
	for _, open := range []holdfast.Opener{holdfast.Open, memstore.Open, sqlitestore.Open, redisstore.Open} {
		err := check(open, raw)
		if err != nil && !errors.Is(err, holdfast.ErrInvalid) {
			t.Fatalf("%q: %v is not ErrInvalid", raw, err)
		}
		texts = append(texts, fmt.Sprint(err))
	}
	return texts
}

// checkErrors checks that no error shows the secret, wherever it is after the scheme.
func checkErrors(t rapid.TB, raw string) {
	if got := fmt.Sprint(errorsOf(t, raw)); leaks(got) && !leaks(storeurl.Scheme(raw)) {
		t.Fatalf("%q: %s", raw, got)
	}
}

// checkPassword checks that no piece of an unescaped password is displayed, or is taken
// for a host or path, which a dial error would show.
func checkPassword(t rapid.TB, form, password string) {
	raw := strings.Replace(form, "*", password, 1)
	checkErrors(t, raw)
	shown := storeurl.Redact(raw)
	if check(holdfast.Open, raw) == nil {
		shown += storeurl.Display(raw)
	}
	if u, err := storeurl.ParseServer(raw); err == nil {
		shown += fmt.Sprint(u.Hosts, u.Path)
	}
	if leaks(shown) {
		t.Fatalf("%q shows %s", raw, shown)
	}
}

func checkWhiteSpace(t rapid.TB, raw, before, after string) {
	meaning := func(raw string) []any {
		server, _ := storeurl.ParseServer(raw)
		memory, _ := storeurl.ParseLocal(raw, "memory")
		dir, _ := sqlitestore.Describe(raw)
		return []any{server, memory, dir, storeurl.Display(raw), errorsOf(t, raw)}
	}
	if got, want := meaning(before+raw+after), meaning(raw); !reflect.DeepEqual(got, want) {
		t.Fatalf("%q means %v, but %v without the white space", before+raw+after, got, want)
	}
}

func TestNoPingContactsNoHost(t *testing.T) {
	for _, url := range []string{
		"redis://a.invalid", "redis+cluster://a.invalid", "redis+sentinel://a.invalid/m", "redlock://a.invalid,b.invalid,c.invalid",
		"postgres://a.invalid/a", "mysql://ann@a.invalid/a", "zk://a.invalid/a", "etcd://a.invalid",
		"k8s://a?server=https://a.invalid", "mongodb://a.invalid/a", "mongodb+srv://a.b.invalid/a",
	} {
		if must(t, check(holdfast.Open, url)); dnsQueries.Load() > 0 {
			t.Fatalf("%s caused a DNS query", url)
		}
	}
}

func TestNoErrorShowsASecret(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := drawText(t) + secret + drawText(t)
		for _, start := range starts {
			checkErrors(t, start+text)
			checkErrors(t, start+"h"+text)
		}
	})
}

func TestUnescapedPasswords(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		password := drawText(t) + secret + drawText(t)
		for _, form := range passwordForms {
			checkPassword(t, form, password)
		}
	})
}

func TestWhiteSpaceNeverChangesTheStore(t *testing.T) {
	space := rapid.StringOf(rapid.RuneFrom([]rune(" \t\r\n\u00a0\u200b\ufeff")))
	rapid.Check(t, func(t *rapid.T) {
		text, before, after := drawText(t), space.Draw(t, "before"), space.Draw(t, "after")
		for _, start := range starts {
			checkWhiteSpace(t, start+text, before, after)
		}
	})
}

func TestEveryValueCanBeEscaped(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		value := drawText(t) + rapid.String().Draw(t, "more")
		escaped := strings.ReplaceAll(url.QueryEscape(value), "+", "%20")
		u, err := storeurl.ParseServer(strings.ReplaceAll("redis://*:*@h/*?prefix=*", "*", escaped))
		if err != nil {
			t.Fatal(err)
		}
		if prefix, err := u.Params[0].Literal(); err != nil || prefix != value || u.User != value || u.Password != value || u.Path != "/"+value {
			t.Fatalf("%q became %+v, %v", value, u, err)
		}
	})
}

func FuzzStoreURL(f *testing.F) {
	for i, piece := range pieces {
		f.Add(starts[i%len(starts)]+"h"+piece, piece, uint8(i))
	}
	f.Fuzz(func(t *testing.T, before, after string, form uint8) {
		if s := before + after; strings.Contains(s, "file") || strings.Contains(s, "tls") {
			t.Skip("not applicable: the URL may name a file")
		}
		checkErrors(t, before+secret+after)
		checkWhiteSpace(t, before+after, " ", "\r\n")
		checkPassword(t, passwordForms[int(form)%len(passwordForms)], before+secret+after)
	})
}
