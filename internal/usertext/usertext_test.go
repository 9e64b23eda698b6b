package usertext_test

import (
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/holdfast-go/holdfast/internal/usertext"
	"github.com/holdfast-go/holdfast/test/testutil"
)

func TestReadLine(t *testing.T) {
	for form, content := range testutil.SavedForms("first\nsecond\n") {
		open := io.MultiReader(strings.NewReader(content), iotest.ErrReader(errors.New("waited for the end")))
		for _, r := range []io.Reader{strings.NewReader(content), iotest.OneByteReader(open)} {
			if line, err := usertext.ReadLine(r); line != "first" || err != nil {
				t.Errorf("%s: got %q, %v", form, line, err)
			}
		}
	}
	for content, want := range map[string]string{"": "", "\ufeff \r\n": "", "last": "last", strings.Repeat("\n", 1<<20) + "late": ""} {
		if line, err := usertext.ReadLine(strings.NewReader(content)); line != want || err != nil {
			t.Errorf("got %q, %v; want %q", line, err, want)
		}
	}
}
