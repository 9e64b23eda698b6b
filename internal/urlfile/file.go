// Package urlfile reads the password, certificate and key files that a store URL, a flag
// or a variable names. It accepts them as editors save them, and reads them again
// for each new connection, so that they can be replaced while a program runs.
//
// Errors match holdfast.ErrInvalid and never show a file's content.
package urlfile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/internal/textfile"
)

// A file is the file that a parameter names.
type file struct {
	param   storeurl.Param
	path    string // absolute, because the program may change its directory
	once    bool   // the path cannot be read again
	folder  bool   // the path is a folder of certificates, which count as one file
	content string // as last read
}

// open reads a file for the first time.
func open(param storeurl.Param) (*file, error) {
	f := &file{param: param}
	err := f.load()
	if err == nil {
		return f, nil
	}
	if slip := param.CheckPath(); slip != nil && errors.Is(err, fs.ErrNotExist) {
		return nil, slip
	}
	return nil, lockerr.Invalid("%v: %w; specify the path of a readable file", f, err)
}

// load sets the path and the content. Its error does not show the path.
func (f *file) load() (err error) {
	if f.path, err = Absolute(f.param.Value); err != nil {
		return err
	}
	info, err := os.Stat(f.path)
	switch {
	case f.param.Value == "":
		return errors.New("no path is set")
	case f.folder:
		f.content, err = readCertificates(f.path)
	case err != nil:
	case info.Mode().IsRegular():
		// The number of a descriptor may later belong to an unrelated file.
		f.once = f.path == "/dev/stdin" || strings.HasPrefix(f.path, "/dev/fd/") || strings.HasPrefix(f.path, "/proc/self/fd/")
		f.content, err = read(f.path)
	default:
		f.once = true
		f.content, err = readPipe(f.path, info)
	}
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
		return pathErr.Err
	}
	return err
}

// A Text is the content of a text file.
type Text struct {
	Name    string // for errors
	Raw     string
	Decoded string // with Unix line endings; [textfile.Check] tells whether it is UTF-8
	Once    bool   // the file is a pipe or a descriptor, which another reader would find empty
}

// ReadText reads a file that has a format of its own, once. Its error is only the cause,
// and comes with the file's Name.
func ReadText(param storeurl.Param) (Text, error) {
	f := &file{param: param}
	err := f.load()
	return f.text(), err
}

func (f *file) text() Text {
	return Text{f.String(), f.content, strings.Join(textfile.Lines(textfile.Decode(f.content)), "\n"), f.once}
}

// String names the file for an error. It shows the value only if that is evidently a
// path, because it could be the password or key itself.
func (f *file) String() string {
	exists := func(path string) bool { _, err := os.Lstat(path); return err == nil }
	if dir := filepath.Dir(f.param.Value); exists(f.path) || (len(dir) > 1 || dir == "~") && exists(filepath.Dir(f.path)) {
		return fmt.Sprintf("%s %q", f.param.Name, f.param.Value)
	}
	return f.param.Name
}

// reload reads the file again, if possible, and reports whether its content changed.
func (f *file) reload() bool {
	if f.once {
		return false
	}
	readAgain := read
	if f.folder {
		readAgain = readCertificates
	}
	content, err := readAgain(f.path)
	if err != nil || content == f.content {
		return false
	}
	f.content = content
	return true
}

// Absolute expands a leading ~, which shells leave alone inside a URL. It does not clean
// the path, because ".." may follow a symbolic link.
func Absolute(path string) (string, error) {
	switch {
	case len(path) > 1 && path[0] == '~' && os.IsPathSeparator(path[1]):
		home, err := os.UserHomeDir()
		return home + path[1:], err
	case filepath.IsAbs(path):
		return path, nil
	case runtime.GOOS == "windows":
		return filepath.Abs(path)
	}
	dir, err := os.Getwd()
	return dir + "/" + path, err
}

func read(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	return textfile.ReadAll(f)
}

// pipes maps a path to the pipe that was last read there. A pipe gives its content only
// once, but a program may open a URL again, for example while the server starts.
var pipes sync.Map

type pipe struct {
	info    fs.FileInfo
	content string
}

func readPipe(path string, info fs.FileInfo) (string, error) {
	if p, ok := pipes.Load(path); ok && os.SameFile(p.(pipe).info, info) {
		return p.(pipe).content, nil
	}
	content, err := read(path)
	if err == nil && content != "" {
		pipes.Store(path, pipe{info, content})
	}
	return content, err
}
