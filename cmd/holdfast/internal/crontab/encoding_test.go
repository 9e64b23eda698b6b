package crontab

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

func TestEverySavedFormKeepsTheDefaultName(t *testing.T) {
	for form, content := range testutil.SavedForms("@daily echo café\n") {
		f := parse(content)
		if !f.Valid() || f.Jobs[0].Name != "g/echo-2cdc719525" { // as in v0.9.0
			t.Errorf("%s: the name differs, or there are the problems %v", form, f.Problems)
		}
	}
}

// v0.9.0 would give each of these jobs another name, command or variable.
func TestLineThatDependsOnAnotherEncodingIsRefused(t *testing.T) {
	const notUTF8, notASCII = "the line is not UTF-8 text", "the line is not ASCII, and line 3 is not UTF-8 text"
	utf16 := strings.TrimSuffix(testutil.SavedForms("\n@daily echo secret")["utf16le"], "\x00")
	for name, c := range map[string]struct{ content, want string }{
		"job":                    {"\n@daily echo secret\xe9\n@daily echo \xe9\n", notUTF8},
		"job after flags":        {"# holdfast: --name a\n@daily echo \xe9\n", notUTF8},
		"variable":               {"\nA='\xe9\n1 secret'\n", notUTF8},
		"name":                   {"\n# holdfast: --name caf\xe9\n@daily true\n", notUTF8},
		"space before flags":     {"\n#\xa0holdfast --name a\n@daily true\n", notUTF8},
		"dash of a flag":         {"\n# holdfast: \x96each\n@daily true\n", notUTF8},
		"job that is a comment":  {"# holdfast: --name a\n#\xa0@daily false\n@daily true\n", notUTF8},
		"half a UTF-16 letter":   {utf16, notUTF8},
		"UTF-8 job":              {"\n@daily echo café\n# caf\xe9\n", notASCII},
		"UTF-8 space at the end": {"\n@daily true\u00a0\n# caf\xe9\n", notASCII},
	} {
		f := parse(c.content)
		want := Problem{Line: 2, Text: c.want + "; save the file as UTF-8"}
		if len(f.Problems) != 1 || f.Problems[0] != want || f.Jobs != nil {
			t.Errorf("%s: got the problems %v and %d jobs", name, f.Problems, len(f.Jobs))
		}
	}
}

func TestZeroByteIsRefusedEvenInAComment(t *testing.T) {
	path := filepath.Join(t.TempDir(), "crontab")
	writeFile(t, path, "@daily true\r\n# \x00\n", 0o644)
	if _, err := Read(path); err == nil || err.Error() != "line 2 has a zero byte; save the file as UTF-8" {
		t.Errorf("got %v", err)
	}
}
