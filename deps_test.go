package holdfast_test

import (
	"go/build"
	"strings"
	"testing"
)

const module = "github.com/holdfast-go/holdfast"

// The root package links no other module and no store, on any operating system.
func TestImports(t *testing.T) {
	for _, goos := range []string{"linux", "darwin", "windows", "freebsd"} {
		ctx := build.Default
		ctx.GOOS = goos
		seen := map[string]bool{}
		checkImports(t, ctx, ".", seen)
		if !seen["driver"] || !seen["internal/clock"] {
			t.Errorf("%s: visited only %v", goos, seen)
		}
	}
}

func checkImports(t *testing.T, ctx build.Context, dir string, seen map[string]bool) {
	if seen[dir] {
		return
	}
	seen[dir] = true
	pkg, err := ctx.ImportDir(dir, 0)
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range pkg.Imports {
		first, _, _ := strings.Cut(path, "/")
		switch sub := strings.TrimPrefix(path, module+"/"); {
		case !strings.Contains(first, "."): // the standard library
		case dir != "driver" && (sub == "driver" || strings.HasPrefix(sub, "internal/")):
			checkImports(t, ctx, sub, seen)
		default:
			t.Errorf("%s: package %s imports %s", ctx.GOOS, dir, path)
		}
	}
}
