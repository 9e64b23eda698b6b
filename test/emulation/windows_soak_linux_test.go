//go:build soak

package emulation

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/sample"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func TestWindowsUnderWine(t *testing.T) {
	programs := isolated(t, "windows/amd64", "true", wineLoader, windowsLinker, "setarch", "faketime", "zip", "unzip")
	if programs == "" {
		return
	}
	w := startWine(t, programs)
	w.testCommon(t)
	t.Run("default directories", w.testDefaultDirectories)
	t.Run("forms of a path", w.testPathForms)
	t.Run("bad directories", w.testBadDirectories)
	t.Run("no files remain", w.testNoFilesRemain)
	t.Run("kills at any moment", w.testKills)
	t.Run("arguments stay text", w.testArguments)
	t.Run("wall clock is ignored", w.testWallClock)
	t.Run("reboot", w.testReboot)
}

func (w *wine) testDefaultDirectories(t *testing.T) {
	w.expect(t, 0, "", "acquire", longTTL, "default")
	findOne(t, w.driveC+"/users/*/AppData/Local/holdfast/locks.db")
	otherShell := w.system
	otherShell.env = append(slices.Clip(w.env), `XDG_STATE_HOME=C:\state`)
	otherShell.expectHeld(t, "default")
	w.on("sqlite:?system=true").expectFree(t, "default")
	findOne(t, w.driveC+"/ProgramData/holdfast/locks.db")
}

func (w *wine) testPathForms(t *testing.T) {
	h := w.on(`sqlite:C:\My Locks\größe (1)\%23`).startHolder(t, "path").awaitJob()
	findOne(t, w.driveC+"/My Locks/größe (1)/#/locks.db")
	for _, url := range []string{
		`sqlite:c:\my locks\größe (1)\%23\`,
		`sqlite:C:/My Locks/größe (1)/%23`,
		`sqlite:/C:/My Locks/größe (1)/%23`,
		`sqlite:///C:/My%20Locks/größe%20(1)/%23`,
		`sqlite:///C:\My Locks\größe (1)\%23?system=false`,
		`sqlite:C%3A%5CMy Locks%5Cgröße (1)%5C%23`,
		`sqlite:\\%3F\C:\My Locks\größe (1)\%23`,
	} {
		w.on(url).expectHeld(t, "path")
		w.on(url).expectFree(t, "other")
	}
	h.finish()
	for _, url := range []string{`sqlite:a\b`, `sqlite:C:locks`, "sqlite:" + t.TempDir() + "/no-drive"} {
		w.on(url).expect(t, exitUsage, "path is relative", "run", "path", "--", "echo")
	}
}

func (w *wine) testBadDirectories(t *testing.T) {
	servertest.Check(t, os.Mkdir(w.driveC+"/public", 0o700))
	servertest.Check(t, os.Chmod(w.driveC+"/public", 0o777)) // Wine derives the access control list from the mode.
	servertest.Check(t, os.Mkdir(w.driveC+"/damaged", 0o700))
	servertest.Check(t, os.WriteFile(w.driveC+"/damaged/locks.db", []byte(strings.Repeat("text", 1000)), 0o600))
	servertest.Check(t, os.MkdirAll(w.driveC+"/blocked/locks.db-wal", 0o700))
	servertest.Check(t, os.WriteFile(w.driveC+"/blocked/locks.db", nil, 0o600))
	servertest.Check(t, os.Symlink(t.TempDir(), w.driveC+"/../dosdevices/n:"))
	w.startProgram(t, "reg", "add", `HKLM\Software\Wine\Drives`, "/v", "n:", "/d", "network").expect(0, "")
	w.shutDown() // Wine reads the types of drives when it starts.
	w.boot(t)
	for _, c := range []struct {
		url  string
		code int
		want string
	}{
		{`sqlite:\\localhost\share\locks`, exitRefused, "network drive"},
		{`sqlite:N:\locks`, exitRefused, "network drive"},
		{`sqlite:C:\public`, exitRefused, "writable by other users"},
		{`sqlite:C:\damaged`, exitRefused, "move the directory away"},
		{`sqlite:C:\blocked`, exitRefused, "cannot open"},
		{`sqlite:Q:\locks`, exitRefused, "check the directory"},
		{`sqlite:C:\a%2Ab`, exitRefused, "check the directory"},
		{`sqlite:%LOCALAPPDATA%\locks`, exitUsage, "unexpanded variable"},
		{`sqlite:"C:\locks"`, exitUsage, "quotes"},
		{`C:\locks`, exitUsage, "sqlite:"},
	} {
		w.on(c.url).expect(t, c.code, c.want, "run", "bad", "--", "echo")
		w.on(c.url).expect(t, c.code, strings.ReplaceAll(c.want, " ", `\s+`), "doctor")
	}
	w.on(`sqlite:C:\public\mine`).expectFree(t, "bad")
	w.on(`sqlite:C:\public?system=true`).expectFree(t, "bad")
	w.expect(t, exitUsage, "--store", "run", `sqlite:C:\locks`, "--", "echo")
}

// Windows refuses to remove most files that are open.
func (w *wine) testNoFilesRemain(t *testing.T) {
	s := w.on(`sqlite:C:\tidy`)
	s.startHolder(t, longTTL, "tidy").awaitJob().kill()
	s.startHolder(t, "tidy").awaitJob().finish()
	entries, err := os.ReadDir(w.driveC + "/tidy")
	servertest.Check(t, err)
	for _, e := range entries {
		if e.Name() != "locks.db" && e.Name() != "writers" {
			t.Errorf("%s remains", e.Name())
		}
	}
}

// Runs die while they open, write or close the database, beside runs that must succeed.
func (w *wine) testKills(t *testing.T) {
	for _, round := range sample.PickBelow(t.Name(), 5, 20) {
		s := w.onNewDirectory()
		var runs []*process
		for range 8 {
			runs = append(runs, s.start(t, "run", longTTL, "crowd", "--", "echo", "ran"))
		}
		testutil.Eventually(t, "the first job", func() bool {
			return slices.ContainsFunc(runs, func(p *process) bool { return p.output() != "" })
		})
		for _, p := range runs[:4] {
			p.kill()
			time.Sleep(time.Duration(round) * time.Millisecond)
		}
		for _, p := range runs[4:] {
			p.expect(0, "^ran$")
		}
		s.expect(t, 0, "^ran$", "run", "crowd", "--", "echo", "ran")
	}
}

func (w *wine) testArguments(t *testing.T) {
	s := w.onNewDirectory()
	const batch = `C:\my job.cmd`
	servertest.Check(t, os.WriteFile(w.driveC+"/my job.cmd", []byte(`@"`+w.program("job")+"\" %*\r\n"), 0o700))
	args := []string{"plain", "two words", "", "a&b", "a|b>c", `C:\My Files\`}
	want := "^" + regexp.QuoteMeta(fmt.Sprintf("%q", args)) + "$"
	for _, command := range []string{w.program("job"), batch} {
		s.expect(t, 0, want, append([]string{"run", "text", "--", command, "quote"}, args...)...)
		s.expect(t, 7, "^$", "run", "text", "--", command, "exit", "7")
	}
	s.expect(t, exitNotExecutable, "pair of %", "run", "text", "--", batch, "%OS%")
	s.expect(t, exitNotExecutable, "line break", "run", "text", "--", batch, "a\nb")
	s.expect(t, 0, `^a&b %OS% "c"$`, "run", "text", "--", "echo", "a&b", "%OS%", `"c"`)
	s.expect(t, exitNotFound, "cmd /C", "run", "text", "--", "dir")
	s.expect(t, 0, "^text$", "run", "text", "--", "cmd", "/C", "echo %HOLDFAST_NAME%")
}

func (w *wine) testWallClock(t *testing.T) {
	s := w.onNewDirectory()
	defer w.setClock(t, 0)
	first := s.startHolder(t, "running").awaitJob()
	s.expect(t, 0, "", "acquire", longTTL, "detached")
	s.expect(t, 0, "^ran$", "run", "--every=1h", "hourly", "--", "echo", "ran")

	w.setClock(t, 48)
	s.expectHeld(t, "running")
	s.expectHeld(t, "detached")
	s.expect(t, 9, "", "run", "--every=1h", "--skip-exit=9", "hourly", "--", "echo", "ran")
	s.expect(t, 0, "", "acquire", "--ttl=5s", "brief")

	w.setClock(t, -48)
	s.expect(t, 0, "ran", "run", "--wait=30s", "brief", "--", "echo", "ran")
	first.finish()
	second := s.startHolder(t, "running").awaitJob()
	if second.token <= first.token {
		t.Errorf("token %d follows %d", second.token, first.token)
	}
	second.finish()
}

func (w *wine) testReboot(t *testing.T) {
	s := w.onNewDirectory()
	defer w.setClock(t, 0)
	before := s.startHolder(t, longTTL, "running").awaitJob()
	s.expect(t, 0, "", "acquire", "--ttl=1h", "expired")
	handle := s.expect(t, 0, `(?m)^\S+$`, "acquire", "--ttl=3h", "kept")

	w.shutDown()
	w.boot(t)
	w.setClock(t, 2)
	after := s.startHolder(t, "--no-wait", "running").awaitJob()
	if after.token <= before.token {
		t.Errorf("token %d follows %d", after.token, before.token)
	}
	after.finish()
	s.expectFree(t, "expired")
	s.expectHeld(t, "kept")
	s.expect(t, 0, "", "release", handle)
	s.expectFree(t, "kept")
}
