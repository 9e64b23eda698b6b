//go:build linux || darwin || freebsd

package urls

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
)

// A place is a URL that ends in something that selects locks. HOST stands for its hosts.
type place struct{ start, path, query string }

func (p place) url() string { return strings.Replace(p.start, "HOST", "a:1", 1) + p.path + p.query }

func places(t *testing.T) []place {
	dir := filepath.Join(t.TempDir(), "locks")
	open(t, "sqlite:"+dir)
	list := []place{
		{"sqlite:" + dir, "", ""},
		{"sqlite://" + dir, "", "?system=false"},
		{"redis+sentinel://HOST", "/master", ""},
		{"redis+sentinel://HOST", "/master/1", ""},
		{"redis://HOST", "", "?master_name=master"},
		{"redis+unix:///socket", "", "?prefix=app:"},
		{"etcd://HOST", "", "?prefix=/app/"},
		{"postgres://ann@HOST", "", "?dbname=shop"},
		{"postgres://ann@", "/shop", ""},
		{"mysql://ann@HOST", "/shop", "?table=locks"},
		{"mongodb://HOST", "/shop", "?collection=locks"},
		{"kubernetes://jobs", "", ""},
		{"s3://bucket", "", ""},
	}
	for _, start := range []string{"redis://HOST", "rediss://HOST", "redis+cluster://HOST", "redlock://b,c,HOST"} {
		list = append(list, place{start, "", ""}, place{start, "/0", ""}, place{start, "", "?prefix=app:"})
	}
	for _, start := range []string{"zookeeper://HOST", "etcd://HOST", "postgres://ann@HOST", "mysql://ann@HOST", "mongodb://HOST", "s3://bucket"} {
		list = append(list, place{start, "/locks", ""}, place{start, "/locks/", ""})
	}
	for _, query := range []string{"?table=locks", "?table=app.locks", "?schema=app"} {
		list = append(list, place{"postgres://ann@HOST", "/shop", query})
	}
	return list
}

func wantInvalid(t *testing.T, url string) {
	t.Helper()
	if err := check(holdfast.Open, url); !errors.Is(err, holdfast.ErrInvalid) {
		t.Errorf("Open(%q) = %v, want ErrInvalid", url, err)
	}
}

// White space alone is ignored; see TestWhiteSpaceNeverChangesTheStore.
func TestTextAfterAURLNeverChangesTheStore(t *testing.T) {
	marks := []string{",", ";", `\`, `"`, "'", "`", "”", "，", "；"}
	spaces := []string{" ", "\t", "\r\n", "\u00a0"}
	words := []string{"--wait 5s", "-n", "b:2", "b:2/locks", "/locks", "2>&1", "| cat", "TTL=5s"}
	random := rand.New(rand.NewPCG(1, 2))
	pick := func(list ...string) string { return list[random.IntN(len(list))] }
	for _, p := range places(t) {
		must(t, check(holdfast.Open, p.url()))
		for range 100 {
			tail := pick(marks...)
			for range random.IntN(3) {
				tail += pick(pick(marks...), pick(spaces...), ")", "]")
			}
			wantInvalid(t, p.url()+pick("", pick(spaces...))+tail)
			wantInvalid(t, p.url()+pick(spaces...)+pick(pick(words...), "next", p.url()))
			if p.path+p.query != "" { // Otherwise it can be a list of hosts.
				wantInvalid(t, p.url()+pick(",", ", ", ";", `\`)+pick("r", "b:2", p.url()))
			}
		}
	}
}

func TestPathAfterEachHostIsRefused(t *testing.T) {
	for _, p := range places(t) {
		if strings.Contains(p.start, "HOST") && p.path+p.query != "" {
			for _, host := range []string{",b", ",b:2", ", b:2", ";b:2", " b:2", ",[::1]:2"} {
				wantInvalid(t, p.url()+host+p.path+p.query)
			}
		}
	}
	rejected(t, "all hosts before the path", "zookeeper://a:1/locks,b:2/locks", "etcd://a/app,b/app", "postgres://a/shop,b/shop")
}

func TestLeftoverTextIsNamed(t *testing.T) {
	dir := t.TempDir()
	for _, url := range []string{"zookeeper://a/locks", "etcd://a/locks", "s3://a/locks", "mongodb://a/locks", "redis://a?prefix=app:", "sqlite:" + dir + "/locks", "memory:a"} {
		rejected(t, "comma", url+",", url+",/", url+","+url[:strings.Index(url, ":")]+":x")
		rejected(t, "semicolon", url+";")
		rejected(t, "backslash", url+`\`, url+`\r`)
		rejected(t, "white space", url+" --wait 5s", url+" b:2")
		rejected(t, "bracket", url+")", url+`")`)
	}
	if created, _ := os.ReadDir(dir); len(created) > 0 {
		t.Errorf("%v was created", created)
	}
	for _, query := range []string{"search_path=a,b", "currentSchema=a,b", "options=-c%20search_path%3Da", "host=/socket"} {
		for _, tail := range []string{",", `\`, `\r`, `"`, "'"} {
			wantInvalid(t, "postgres:///shop?"+query+tail)
		}
	}
}

func TestLeftoverTextCanBeEscaped(t *testing.T) {
	parent := t.TempDir()
	t.Chdir(parent)
	below := "sqlite:" + parent + "/"
	open(t, below+"a")
	for _, c := range ",;\\ )" {
		escaped := fmt.Sprintf("a%%%Xb", c)
		for _, start := range []string{"zookeeper://a/", "etcd://a/", "redis://a?prefix=", "mysql://ann@a/", "postgres://a/", "memory:"} {
			must(t, check(holdfast.Open, start+escaped))
		}
		open(t, below+escaped)
		_, err := os.Stat(fmt.Sprintf("a%cb/locks.db", c))
		must(t, err)
	}
	sameLocks(t, below+"a%20b", below+"a b") // It exists now.
	for _, dir := range []string{"Application Support/locks", "Acme, Inc/locks", "x - y", "locks (2)", "a/b c"} {
		open(t, below+dir)
	}
}
