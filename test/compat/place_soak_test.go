//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// v0.4.0 refused these places, and told users to encode their first character.
func TestPlacesLikePlaceholdersKeepTheirLocks(t *testing.T) {
	t.Parallel()
	for name, pattern := range map[string]string{
		"sqlite": "sqlite:" + t.TempDir() + "/$PLACE",
		"redis":  strings.Replace(hashKind.url(t), "prefix=app:", "prefix=$PLACE", 1),
		"etcd":   strings.Replace(etcdKind.url(t), "?", "/$PLACE?", 1),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			at := func(place string) string { return expand(pattern, map[string]string{"PLACE": place}) }
			for _, encoded := range strings.Fields("%2A %3Cname> %7Bdb} %5Bname] %28(env)) %5F_APP__ %59OUR_APP %50REFIX") {
				place, err := url.PathUnescape(encoded)
				must(t, err)
				checkOldPlace(t, at(place), at(encoded), at(url.QueryEscape(place)))
			}
		})
	}
}

func TestEndpointWithBucketKeepsItsLocks(t *testing.T) {
	t.Parallel()
	plain, err := url.Parse(startS3(t).url)
	must(t, err)
	old := regexp.MustCompile(`endpoint=[^&]*`).ReplaceAllString(plain.String(), "$0/"+plain.Host+"/folder")
	plain.Path = path.Join("/folder", plain.Host, plain.Path)
	checkOldPlace(t, old, plain.String())
}

// checkOldPlace checks that the current command finds the locks of v0.3.0 at its URL and the others.
func checkOldPlace(t *testing.T, old string, others ...string) {
	t.Helper()
	holder := cli{v030.command(t), old}.hold(t, "job")
	for _, url := range slices.Concat(others, []string{old}) {
		cli{currentCommand(t), url}.run(t, 75, "run --no-wait job -- true")
	}
	holder.release(t)
	cli{currentCommand(t), old}.run(t, 0, "run job -- true")
}
