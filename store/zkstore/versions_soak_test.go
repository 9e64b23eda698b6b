//go:build soak

package zkstore

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/zktest"
)

// The servers come from Maven, and use the libraries of Debian's server.
func TestOtherVersions(t *testing.T) {
	testutil.NeedCommand(t, "mvn")
	for _, version := range []string{"3.6.4", "3.9.3"} {
		t.Run(version, func(t *testing.T) {
			dir := t.TempDir()
			for _, name := range []string{"zookeeper", "zookeeper-jute"} {
				cmd := exec.Command("mvn", "-q", "-B", "dependency:copy", "-Dartifact=org.apache.zookeeper:"+name+":"+version, "-DoutputDirectory="+dir)
				cmd.Dir = dir
				if out, err := cmd.CombinedOutput(); err != nil {
					t.Fatalf("mvn: %v\n%s", err, out)
				}
			}
			t.Setenv("HOLDFAST_ZOOKEEPER_CLASSPATH", dir+"/*:/usr/share/java/zookeeper.jar:/usr/share/java/commons-io.jar")
			server := zktest.Start(t, zktest.Options{Password: "secret"})
			if status := server.Command(t, "srvr"); !strings.Contains(status, version) {
				t.Fatalf("the server has another version:\n%s", status)
			}
			conform(t, server.URL)
			wrong := strings.Replace(server.URL(t), "secret", "wrong", 1)
			wantError(t, openStore(t, wrong).Ping(t.Context()), driver.ErrRefused, "password")
		})
	}
}
