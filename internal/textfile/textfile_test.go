package textfile_test

import (
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/textfile"
)

func TestReadLine(t *testing.T) {
	for form, content := range testutil.SavedForms("first\nsecond\n") {
		open := io.MultiReader(strings.NewReader(content), iotest.ErrReader(errors.New("waited for the end")))
		for _, r := range []io.Reader{strings.NewReader(content), iotest.OneByteReader(open)} {
			if line, err := textfile.ReadLine(r); line != "first" || err != nil {
				t.Errorf("%s: got %q, %v", form, line, err)
			}
		}
	}
	for content, want := range map[string]string{"": "", "\ufeff \r\n": "", "last": "last", strings.Repeat("\n", 1<<20) + "late": ""} {
		if line, err := textfile.ReadLine(strings.NewReader(content)); line != want || err != nil {
			t.Errorf("got %q, %v; want %q", line, err, want)
		}
	}
}

func TestOtherEncodingsAreRefused(t *testing.T) {
	for form, content := range testutil.OtherEncodings("é\n") {
		_, err := textfile.ReadLine(strings.NewReader(content))
		for _, err := range []error{err, textfile.Check(textfile.Decode(content))} {
			if err == nil || err.Error() != "line 1 is not UTF-8 text; save the file as UTF-8" {
				t.Errorf("%s: got %v", form, err)
			}
		}
	}
}

func TestCheckNamesTheFirstLineThatIsNoComment(t *testing.T) {
	const text = "é\r\n # \xe9\r;\xe9\na=\xe9\n"
	for want, signs := range map[string][]string{"line 2 ": nil, "line 3 ": {"#"}, "line 4 ": {"#", ";"}} {
		if err := textfile.Check(text, signs...); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("with the signs %q: got %v, want %q", signs, err, want)
		}
	}
}
