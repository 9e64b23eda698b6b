package s3store

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"github.com/aws/aws-sdk-go-v2/config"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/internal/urlfile"
	"github.com/holdfast-go/holdfast/internal/usertext"
)

// sharedFiles are the AWS config file and credentials file.
type sharedFiles [2]sharedFile

type sharedFile struct {
	path     string       // absolute, because the program may change its directory
	first    urlfile.Text // its Name hides a value that is the content instead of a path
	firstErr error
	chosen   bool // a variable names it
}

func findSharedFiles() sharedFiles {
	find := func(name, usual string) sharedFile {
		written := cmp.Or(variable(name), usual)
		path, _ := urlfile.Absolute(written) // After an error, the file counts as missing.
		text, err := urlfile.ReadText(storeurl.Param{Name: name, Value: written})
		return sharedFile{path, text, err, written != usual}
	}
	return sharedFiles{
		find("AWS_CONFIG_FILE", config.DefaultSharedConfigFilename()),
		find("AWS_SHARED_CREDENTIALS_FILE", config.DefaultSharedCredentialsFilename()),
	}
}

func (f sharedFile) read() (urlfile.Text, error) {
	if f.first.Once {
		return f.first, f.firstErr
	}
	text, err := urlfile.ReadText(storeurl.Param{Value: f.path})
	text.Name = f.first.Name
	return text, err
}

// lend calls use with a path for each file, from which it can read plain UTF-8 once. The SDK
// accepts only paths, and silently skips a profile in UTF-16 or after a byte order mark. As in the
// AWS tools, a file that cannot be opened counts as empty.
func (files sharedFiles) lend(use func(config, credentials []string)) error {
	var paths [2]string
	for i, file := range files {
		switch text, err := file.read(); {
		case errors.Is(err, usertext.ErrTooLarge):
			return lockerr.Invalid("%s: %w; specify the path of an AWS settings file", text.Name, err)
		case err != nil || text.Raw == "":
			paths[i] = os.DevNull
		case !text.Once && text.Decoded == strings.ReplaceAll(text.Raw, "\r\n", "\n"):
			paths[i] = file.path
		default:
			path, remove, err := privateCopy(text.Decoded)
			if err != nil {
				return lockerr.Invalid("%s cannot be converted: %v; save it as UTF-8 without a byte order mark", text.Name, err)
			}
			defer remove()
			paths[i] = path
		}
	}
	use(paths[:1], paths[1:])
	return nil
}

// privateCopy keeps secrets off the disk on a system that has paths for pipes.
func privateCopy(text string) (path string, remove func(), _ error) {
	if r, w, err := os.Pipe(); err == nil {
		go func() {
			defer w.Close()
			_, _ = w.WriteString(text) // fails only once the reader has gone
		}()
		path = fmt.Sprint("/dev/fd/", r.Fd())
		if _, err := os.Stat(path); err == nil {
			return path, func() { r.Close() }, nil
		}
		r.Close()
	}
	f, err := os.CreateTemp("", "holdfast-aws-")
	if err != nil {
		return "", nil, err
	}
	remove = func() { os.Remove(f.Name()) }
	_, err = f.WriteString(text)
	if err = lockerr.Join(err, f.Close()); err != nil {
		remove()
	}
	return f.Name(), remove, err
}

// unreadable describes the files that the user probably meant to be read, but that cannot be.
func (files sharedFiles) unreadable() string {
	var causes []string
	for _, file := range files {
		if text, err := file.read(); err != nil && (file.chosen || !errors.Is(err, fs.ErrNotExist)) {
			causes = append(causes, fmt.Sprintf("%s: %v", text.Name, err))
		}
	}
	return strings.Join(causes, "; ")
}

// A tokenFile is read each time that the SDK asks for new keys.
type tokenFile storeurl.Param

func (f tokenFile) GetToken() (string, error) {
	text, err := urlfile.ReadText(storeurl.Param(f))
	if err != nil {
		return "", fmt.Errorf("%s: %w", text.Name, err)
	}
	return usertext.Value(text.Decoded), nil
}

func (f tokenFile) GetIdentityToken() ([]byte, error) {
	token, err := f.GetToken()
	return []byte(token), err
}
