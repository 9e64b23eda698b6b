package urlfile

import (
	"os"
	"strings"

	"github.com/holdfast-go/holdfast/internal/lazyregexp"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/storeurl"
)

// In a folder, OpenSSL trusts only the files that are named by a hash.
var hashedName = lazyregexp.New(`^[0-9a-f]{8}\.\d+$`)

// openFolder reads a folder of certificates for the first time.
func openFolder(param storeurl.Param) (*file, error) {
	f := &file{param: param, folder: true}
	switch err := f.load(); {
	case err != nil:
		return nil, lockerr.Invalid("%v: %w; specify a readable folder of certificates", f, err)
	case f.content == "":
		return nil, lockerr.Invalid("%v has no certificate that is named by its hash; run openssl rehash on that folder", f)
	}
	return f, nil
}

// readCertificates joins the certificates of a folder. Like OpenSSL, it skips those that it cannot read.
func readCertificates(dir string) (string, error) {
	entries, err := os.ReadDir(dir)
	var all strings.Builder
	for _, entry := range entries {
		if !hashedName().MatchString(entry.Name()) {
			continue
		}
		if content, err := read(dir + "/" + entry.Name()); err == nil {
			all.WriteString(ToPEM(content))
		}
	}
	return all.String(), err
}
