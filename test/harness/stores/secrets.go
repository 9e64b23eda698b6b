package stores

import (
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

const oldSecret, newSecret = "old-secret", "new-secret"

// A SecretFile is a way in which a store reads a secret.
type SecretFile struct {
	Name     string
	Variable string // if set, the test must put a path for the file into this environment variable

	param, content string // with the words FILE, USER and SECRET
}

var passwordFile = SecretFile{Name: "password_file", param: "password_file=FILE", content: "SECRET"}

// PrepareRotation starts a store whose URL names a file. The fault changes the secret there and in
// the servers, and ends the sessions that the old secret has opened.
func (s Store) PrepareRotation(tb testing.TB, f SecretFile) Trial { return s.rotate(tb, s, f) }

// rotatePassword calls change for each server, which sets newSecret.
func rotatePassword[S Server](change func(tb testing.TB, s S, u *url.URL)) func(testing.TB, Store, SecretFile) Trial {
	return func(tb testing.TB, s Store, f SecretFile) Trial {
		d := s.StartWith(tb, Options{Password: oldSecret})
		u := parse(tb, d.At(tb, d.Servers[0]))
		user, path := u.User.Username(), filepath.Join(tb.TempDir(), "secret")
		login := strings.TrimPrefix(user+"@", "@")
		if f.Variable != "" {
			login, path = "", os.Getenv(f.Variable)
		}
		save := func(secret string) {
			servertest.WriteFile(tb, "", path, strings.NewReplacer("USER", user, "SECRET", secret).Replace(f.content))
		}
		save(oldSecret)
		d.URL = strings.Replace(d.URL, user+":"+oldSecret+"@", login, 1)
		return Trial{Deployment: d.WithParam(strings.Replace(f.param, "FILE", path, 1)), Inject: func() {
			save(newSecret)
			for _, server := range d.Servers {
				change(tb, server.(S), u)
			}
		}}
	}
}
