package urlfile

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/holdfast-go/holdfast/internal/storeurl"
)

func TestRotationToAnotherEncodingKeepsThePassword(t *testing.T) {
	param := storeurl.Param{Name: "password_file", Value: filepath.Join(t.TempDir(), "password")}
	write := func(content string) {
		if err := os.WriteFile(param.Value, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("old")
	whole, err := OpenPassword(param)
	if err != nil {
		t.Fatal(err)
	}
	part, _, _ := PasswordIn(param, func(text string) string { return text })
	for _, step := range [][2]string{{"caf\xe9", "old"}, {"n\x00e\x00w\x00", "old"}, {"café", "café"}} {
		write(step[0])
		for _, p := range []*Password{whole, part} {
			if got := p.Candidates(); !slices.Equal(got, step[1:]) {
				t.Errorf("after %q, the candidates are %q", step[0], got)
			}
		}
	}
}
