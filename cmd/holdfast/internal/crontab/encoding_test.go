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
		if !f.Valid() || f.Jobs[0].Name != "g/echo-2cdc719525" { // as in v0.10.0
			t.Errorf("%s: the name differs, or there are the problems %v", form, f.Problems)
		}
	}
}

func TestCommentThatIsNotUTF8LeavesTheOtherLinesAlone(t *testing.T) {
	for _, content := range []string{
		"# caf\xe9\n@daily echo café\n",
		"@daily echo café\u00a0\n# caf\xe9\n",
		"# holdfast: --attempts 2\n# un café par jour, et pas plus\n@daily echo café\n#\xa0\n",
	} {
		if f := parse(content); !f.Valid() || f.Jobs[0].Name != "g/echo-2cdc719525" {
			t.Errorf("%q: the name differs, or there are the problems %v", content, f.Problems)
		}
	}
}

func TestReplacementCharacterInUTF8IsText(t *testing.T) {
	if f := parse("@daily grep \ufffd log\n"); !f.Valid() {
		t.Errorf("got the problems %v", f.Problems)
	}
}

// Once the file is saved as UTF-8, each of these jobs could have another name, command or variable.
func TestLineThatDependsOnAnotherEncodingIsRefused(t *testing.T) {
	utf16 := strings.TrimSuffix(testutil.SavedForms("\n@daily echo secret")["utf16le"], "\x00")
	for name, content := range map[string]string{
		"job":                   "\n@daily echo secret\xe9\n@daily echo \xe9\n",
		"job after flags":       "# holdfast: --name a\n@daily echo \xe9\n",
		"variable":              "\nA='\xe9\n1 secret'\n",
		"name":                  "\n# holdfast: --name caf\xe9\n@daily true\n",
		"space before flags":    "\n#\xa0holdfast --name a\n@daily true\n",
		"dash of a flag":        "\n# holdfast: \x96each\n@daily true\n",
		"job that is a comment": "# holdfast: --name a\n#\xa0@daily false\n@daily true\n",
		"half a UTF-16 letter":  utf16,
	} {
		f := parse(content)
		want := Problem{Line: 2, Text: "the line is not UTF-8 text; save the file as UTF-8"}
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
