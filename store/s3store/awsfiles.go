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
type sharedFiles [2]storeurl.Param

func findSharedFiles() sharedFiles {
	find := func(name, usual string) storeurl.Param {
		path, _ := urlfile.Absolute(cmp.Or(variable(name), usual)) // After an error, the file counts as missing.
		return storeurl.Param{Name: name, Value: path}
	}
	return sharedFiles{
		find("AWS_CONFIG_FILE", config.DefaultSharedConfigFilename()),
		find("AWS_SHARED_CREDENTIALS_FILE", config.DefaultSharedCredentialsFilename()),
	}
}

// forSDK returns a path with plain UTF-8 for each file, and a function that removes any private
// copies. The SDK accepts only paths, and silently skips a profile in UTF-16 or after a byte order
// mark. As in the AWS tools, a file that cannot be opened counts as empty.
func (files sharedFiles) forSDK() (paths [2]string, remove func(), err error) {
	var copies []string
	remove = func() {
		for _, path := range copies {
			os.Remove(path)
		}
	}
	for i, file := range files {
		switch text, err := urlfile.ReadText(file); {
		case errors.Is(err, usertext.ErrTooLarge):
			return paths, remove, lockerr.Invalid("%s: %w; specify the path of an AWS settings file", text.Name, err)
		case err != nil || text.Raw == "":
			paths[i] = os.DevNull
		case !text.Once && text.Decoded == strings.ReplaceAll(text.Raw, "\r\n", "\n"):
			paths[i] = file.Value
		default:
			f, err := os.CreateTemp("", "holdfast-aws-")
			if err == nil {
				paths[i], copies = f.Name(), append(copies, f.Name())
				_, err = f.WriteString(text.Decoded)
				err = lockerr.Join(err, f.Close())
			}
			if err != nil {
				return paths, remove, lockerr.Invalid("%s cannot be converted: %v; save it as UTF-8 without a byte order mark", text.Name, err)
			}
		}
	}
	return paths, remove, nil
}

// unreadable describes the files that the user probably meant to be read, but that cannot be.
func (files sharedFiles) unreadable() string {
	var causes []string
	for _, file := range files {
		if text, err := urlfile.ReadText(file); err != nil && (variable(file.Name) != "" || !errors.Is(err, fs.ErrNotExist)) {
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
