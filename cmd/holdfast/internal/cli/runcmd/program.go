package runcmd

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/argtext"
	"github.com/holdfast-go/holdfast/internal/lazyregexp"
	"github.com/holdfast-go/holdfast/internal/record"
)

var interpreter = lazyregexp.New(`^((ba|da|a|k|z)?sh|python|node|ruby|perl|php)[\d.]*$`)

// programName returns the name of the program or script that argv runs. It uses only the names of
// files, because even a hash of the arguments would let a reader of the store guess a secret.
func programName(argv []string) string {
	name := strings.TrimSuffix(filepath.Base(argv[0]), ".exe")
	switch dashes := slices.Index(argv, "--"); {
	case name == "holdfast" && dashes > 0 && dashes+1 < len(argv):
		return programName(argv[dashes+1:])
	case len(argv) < 2 || !interpreter().MatchString(name):
	case len(argv) > 2 && argv[1] == "-c" && strings.HasSuffix(name, "sh"):
		name = "sh" // $SHELL differs between machines.
		if words := argtext.CommandWords(argv[2]); len(words) > 0 {
			if _, err := exec.LookPath(words[0]); err == nil || strings.HasPrefix(words[0], "./") {
				return programName(words)
			}
		}
	default:
		if info, err := os.Stat(argv[1]); err == nil && info.Mode().IsRegular() {
			name = filepath.Base(argv[1])
		}
	}
	return record.Cut(name, record.MaxProgram)
}
