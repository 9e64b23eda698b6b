package urls

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/storeurl"
)

func TestPatternOrPlaceholderIsNoPlace(t *testing.T) {
	for _, start := range []string{
		"memory:", "sqlite:" + t.TempDir() + "/", "redis://h?prefix=", "redlock://a,b,c?prefix=", "postgres://u@h/", "postgres://u@h/d?schema=",
		"mysql://u@h/", "zk://h/", "etcd://h/", "etcd://h?prefix=", "s3://b/holdfast/", "mongodb://h/", "mongodb://h/d?collection=",
	} {
		rejected(t, "a pattern or a placeholder", start+"*", start+"<name>", start+"[name]", start+"PREFIX", start+"((env))", start+"YOUR_APP", start+"__APP__:")
		must(t, check(holdfast.Open, start+"%7Bname}"))
		if strings.HasPrefix(start, "red") {
			must(t, check(holdfast.Open, start+"{tag}"))
		} else {
			rejected(t, "%7B for a {", start+"{name}")
		}
	}
}

func TestExistingDirectoryIsNoPlaceholder(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "{old}")
	must(t, os.Mkdir(dir, 0o700))
	must(t, check(holdfast.Open, "sqlite:"+dir+"/locks"))
}

func TestPlaceShowsWhatDefaultsSelected(t *testing.T) {
	t.Setenv("PGHOST", "db")
	for url, want := range map[string]string{
		"redis://h/": "database 0", "redlock://a,b,c": "database 0", "postgres://u@/": "database u at db:", "zk://h/": "path /holdfast",
		"etcd://h/": `prefix ""`, "k8s://": " at http", "s3://b/": "http://127.0.0.1:1/b/",
		"mongodb://u:p@h/?ssl=true&replicaSet=globaldb&retrywrites=false&appName=@account@": "database holdfast,",
	} {
		if got := openLater(t, url).Place(); !strings.Contains(got, want) || storeurl.NamesPlace(url) {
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
