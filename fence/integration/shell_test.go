//go:build unix

package integration_test

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"regexp"
	"testing"

	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

func TestShellReader(t *testing.T) {
	testutil.NeedCommand(t, "psql")
	script := regexp.MustCompile("(?m)^psql [^`]+READ ONLY[^`]+").Find(must(os.ReadFile("../../docs/guides/fencing.md")))
	url := postgresURL(t)
	d := openPostgres(t, url)
	must(d.Exec("CREATE TABLE account AS SELECT 1000 AS balance"))
	g := d.guard(t, nil)
	want(t, pass(g, token(5)), nil)
	for _, token := range []string{"7", "6", "5", "4"} {
		cmd := exec.Command("sh", "-c", string(script))
		cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + t.TempDir(), "DATABASE_URL=" + url, "HOLDFAST_NAME=a", "HOLDFAST_TOKEN=" + token}
		out, err := cmd.CombinedOutput()
		if valid := token != "4"; (err == nil) != valid || bytes.Contains(out, []byte("1000")) != valid {
			t.Errorf("token %s: error %v, output %s", token, err, out)
		}
	}
	want(t, pass(g, token(6)), fence.ErrStale)
}

// The manual's scripts share their tokens with a guard in Go.
func TestShellJobs(t *testing.T) {
	for _, program := range []string{"curl", "psql"} {
		t.Run(program, func(t *testing.T) {
			testutil.NeedCommand(t, program)
			script := regexp.MustCompile("(?m)^" + program + " [^`]+").Find(must(os.ReadFile("../../docs/guides/fencing.md")))
			const name = "Zoë's 100%"
			url := postgresURL(t)
			d := openPostgres(t, url)
			must(d.Exec("CREATE TABLE account AS SELECT 1000 AS balance"))
			g := d.guard(t, nil)
			s := httptest.NewServer(fence.Handler(g, func(*http.Request) string { return name }, http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
				must(d.Exec("UPDATE account SET balance = balance + 10"))
			})))
			defer s.Close()

			for _, token := range []string{"5", "5", "4"} {
				cmd := exec.Command("sh", "-c", string(script))
				cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + t.TempDir(), "URL=" + s.URL, "DATABASE_URL=" + url, "HOLDFAST_NAME=" + name, "HOLDFAST_TOKEN=" + token}
				if out, err := cmd.CombinedOutput(); (err == nil) != (token == "5") {
					t.Errorf("token %s: error %v, output %s", token, err, out)
				}
			}
			equal(t, "the balance", d.number(t, "SELECT balance FROM account"), 1020)
			want(t, pass(g, fence.Token(name, 4)), fence.ErrStale)
		})
	}
}
