package packages

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

const checkout = "../.."

func readFile(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	servertest.Check(t, err)
	return string(text)
}

// lastRelease returns a version such as v1.2.3.
func lastRelease(t *testing.T) string {
	fields := strings.Fields(readFile(t, checkout+"/test/compat/RELEASES"))
	return fields[len(fields)-2]
}

// Each of these versions sorts after the release, and before every later build.
func TestSourceVersionsFollowTheLastRelease(t *testing.T) {
	var major, minor, patch int
	_, err := fmt.Sscanf(lastRelease(t), "v%d.%d.%d", &major, &minor, &patch)
	servertest.Check(t, err)
	node := fmt.Sprintf(`  "version": "%d.%d.%d-0",`, major, minor, patch+1)
	for file, line := range map[string]string{
		"clients/python/pyproject.toml":  fmt.Sprintf(`version = "%d.%d.%d+source"`, major, minor, patch),
		"clients/node/package.json":      node,
		"clients/node/package-lock.json": node,
	} {
		if !strings.Contains(strings.ReplaceAll(readFile(t, checkout+"/"+file), "\r", ""), "\n"+line+"\n") {
			t.Errorf("%s lacks the line %s, which follows from test/compat/RELEASES", file, strings.TrimSpace(line))
		}
	}
}
