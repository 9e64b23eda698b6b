package kubeconfig

import (
	"cmp"
	"encoding/base64"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/internal/textfile"
	"github.com/holdfast-go/holdfast/internal/urlfile"
)

// files has the content of pipes and descriptors, which can be read only once.
type files map[string]urlfile.Text

// read returns the decoded text of the file that a setting names.
func (f files) read(setting, path string) (string, error) {
	text, err := f.load(setting, path)
	if err != nil {
		return "", err
	}
	if err := textfile.Check(text.Decoded); err != nil {
		return "", lockerr.Invalid("%s: %w", text.Name, err)
	}
	return text.Decoded, nil
}

func (f files) load(setting, path string) (urlfile.Text, error) {
	if text, ok := f[path]; ok {
		return text, nil
	}
	text, err := urlfile.ReadText(storeurl.Param{Name: setting, Value: path})
	if err != nil {
		if len(path) > 200 || setting == "tokenFile" { // The value may be the secret itself.
			text.Name = setting
		}
		return urlfile.Text{}, lockerr.Invalid("%s: %w; specify the path of a readable file", text.Name, err)
	}
	if text.Once {
		f[path] = text
	}
	return text, nil
}

// pem returns, as PEM, a setting that is either a file or, with the suffix -data, base64.
func (f files) pem(setting, path, data string) (string, error) {
	switch {
	case isRedacted(data):
		return "", errRedacted
	case data != "":
		content, err := decodeBase64(data)
		if err != nil {
			return "", lockerr.Invalid("%s-data in the kubeconfig is not base64; export the file with kubectl config view --raw", setting)
		}
		return cmp.Or(urlfile.ToPEM(content), content), nil
	case path == "":
		return "", nil
	}
	text, err := f.load(setting, path)
	pem := urlfile.ToPEM(text.Raw)
	if err == nil && pem == "" {
		err = lockerr.Invalid("%s %q is empty; specify a file in PEM format", setting, path)
	}
	return pem, cmp.Or(err, text.CheckPEM())
}

func decodeBase64(s string) (string, error) {
	b, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(s), ""))
	return string(b), err
}

// exists includes files that cannot be read, so that they cause an error.
func exists(path string) bool {
	_, err := os.Stat(path)
	return !errors.Is(err, fs.ErrNotExist)
}

// absolute keeps a path valid if the program changes its directory, and expands a leading ~.
func absolute(path, home string) string {
	if rest, ok := strings.CutPrefix(filepath.ToSlash(path), "~/"); ok && home != "" {
		return filepath.Join(home, rest)
	}
	dir, _ := os.Getwd()
	resolve(dir, &path)
	return path
}

// resolve puts dir before each relative path.
func resolve(dir string, paths ...*string) {
	for _, p := range paths {
		if *p != "" && !filepath.IsAbs(*p) {
			*p = filepath.Join(dir, *p)
		}
	}
}
