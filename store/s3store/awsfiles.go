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
	"github.com/holdfast-go/holdfast/internal/textfile"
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

// paths returns the paths for the SDK, which reads the files itself. As in the AWS tools, a file
// that cannot be opened counts as empty.
func (files sharedFiles) paths() (config, credentials []string, _ error) {
	var paths [2]string
	for i, file := range files {
		switch text, err := file.read(); {
		case errors.Is(err, textfile.ErrTooLarge):
			return nil, nil, lockerr.Invalid("%s: %w; specify the path of an AWS settings file", text.Name, err)
		case err != nil || strings.TrimSpace(text.Decoded) == "":
			paths[i] = os.DevNull
		default:
			if err := checkForSDK(text); err != nil {
				return nil, nil, lockerr.Invalid("%s: %w", text.Name, err)
			}
			paths[i] = file.path
		}
	}
	return paths[:1], paths[1:], nil
}

// checkForSDK refuses a file in which the SDK would silently skip a profile, and go on to other
// credentials or another region.
func checkForSDK(text urlfile.Text) error {
	plain, marked := strings.CutPrefix(text.Raw, "\ufeff")
	isUTF16 := textfile.Decode(plain) != plain
	markHidesProfile := marked && strings.HasPrefix(strings.TrimLeft(plain, " \t"), "[")
	switch notText := textfile.Check(text.Decoded, "#", ";"); {
	case text.Once:
		return errors.New("the AWS SDK cannot read a pipe or a descriptor again; specify the path of a regular file")
	case isUTF16, markHidesProfile:
		return errors.New("line 1 has a byte order mark, which the AWS SDK cannot read; save the file as UTF-8 without one")
	case notText != nil:
		return notText
	case strings.Count(plain, "\r") > strings.Count(plain, "\r\n"):
		return errors.New("a line ends with only a carriage return, which the AWS SDK cannot read; save the file with LF or CRLF")
	}
	return nil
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
	if err = cmp.Or(err, textfile.Check(text.Decoded)); err != nil {
		return "", fmt.Errorf("%s: %w", text.Name, err)
	}
	return usertext.Value(text.Decoded), nil
}

func (f tokenFile) GetIdentityToken() ([]byte, error) {
	token, err := f.GetToken()
	return []byte(token), err
}
