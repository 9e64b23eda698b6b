package urls

import (
	"runtime"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/storeurl"
)

func TestPlaceholderIsRefusedUnlessEscaped(t *testing.T) {
	for _, start := range []string{
		"sqlite:" + t.TempDir() + "/", "redis://h?prefix=", "redlock://a,b,c?prefix=", "postgres://u@h/", "postgres://u@h?dbname=",
		"postgres://u@h/d?schema=", "postgres://u@h/d?search_path=", "mysql://u@h/", "zk://h/", "etcd://h/", "etcd://h?prefix=",
		"s3://b/holdfast/", "mongodb://h/d?collection=",
	} {
		for _, forms := range [][]string{
			{"*", "%2A"},
			{"<name>", "%3Cname>", "%3Cname%3E"},
			{"[name]", "%5Bname]", "%5bname]", "[name%5D", "%5Bname%5D"},
			{"((env))", "%28(env))", "%28(env)%29"},
			{"{db}", "%7Bdb}"},
			{"PREFIX", "%50REFIX"},
			{"YOUR_APP", "%59OUR_APP"},
			{"__APP__", "%5F_APP__"},
		} {
			if runtime.GOOS == "windows" && strings.HasPrefix(start, "sqlite") && strings.ContainsAny(forms[0], "*<") {
				continue
			}
			if isHashTag := strings.HasPrefix(start, "red") && forms[0] == "{db}"; !isHashTag {
				rejected(t, "placeholder", start+forms[0])
			}
			want := admin.Of(openLater(t, start+forms[1])).Place()
			for _, form := range forms[2:] {
				if got := admin.Of(openLater(t, start+form)).Place(); got != want {
					t.Errorf("%s is at %q, want %q", start+form, got, want)
				}
			}
		}
	}
}

func TestPlaceShowsWhatDefaultsSelected(t *testing.T) {
	t.Setenv("PGHOST", "db")
	for url, want := range map[string]string{
		"redis://h/": "database 0", "redlock://a,b,c": "database 0", "postgres://u@/": "database u at db:", "zk://h/": "path /holdfast",
		"etcd://h/": `prefix ""`, "k8s://": " at http", "s3://b/": "http://127.0.0.1:1/b/",
		"mongodb://u:p@h/?ssl=true&replicaSet=globaldb&retrywrites=false&appName=@account@": "database holdfast,",
	} {
		if got := admin.Of(openLater(t, url)).Place(); !strings.Contains(got, want) || storeurl.NamesPlace(url) {
			t.Errorf("%s is at %q, want %q", url, got, want)
		}
	}
}

func TestEpochIsOneSmallNumber(t *testing.T) {
	rejected(t, "0 to 255", "memory:?epoch=256", "sqlite:?epoch=", "redis://h?epoch=-1", "postgres://h/d?epoch=1&epoch=2")
	rejected(t, "did you mean epoch", "etcd://h?epoc=1")
	if got := open(t, "memory:?epoch=255").Epoch(); got != 255 {
		t.Errorf("the epoch is %d", got)
	}
}

func TestEpochIsAnOrdinaryWordInOtherValues(t *testing.T) {
	for _, url := range []string{
		"memory:epoch=3", "sqlite:" + t.TempDir() + "/run,epoch%3D3", "redis://h?client_name=train,epoch%3D3", "redis://:a&epoch=3@h",
	} {
		must(t, check(holdfast.Open, url))
	}
	rejected(t, "sets no epoch", "sqlite:"+t.TempDir()+"/run,epoch=3", "redis://h?client_name=train,epoch=3")
	rejected(t, "put ? before", "etcd://h/app&epoch=3", "memory:app&epoch=3")
}
