package clients

import (
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func TestPythonProgramIsRefusedTheLockOfItsRun(t *testing.T) {
	s := newSite(t, "sqlite")
	servertest.WriteFile(t, s.dir, "app.py", `import holdfast, signal
signal.alarm(30)
for wait in (None, 600):
    try:
        holdfast.lock("k", reentrant=True, wait=wait)(print)("shared")
    except holdfast.Error as error:
        print(type(error).__name__, error.code, "holdfast run that started this program" in str(error))`)
	got := s.run("holdfast run k -- python3 app.py")
	if want := "Error deadlock True\nHeldError held True"; strings.TrimSpace(got) != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}
