package postgresstore

import (
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

func TestSSLTrueVerifiesTheServer(t *testing.T) {
	t.Parallel()
	server := pgtest.Start(t, pgtest.Options{TLS: true})
	address, _, _ := strings.Cut(server.URL(t), "?")
	ca := server.CAFile()
	for _, url := range []string{address + "?ssl=true", address + "?ssl=True", address + "?ssl=1", "jdbc:" + address + "?ssl=true"} {
		err := openURL(t, url).Ping(t.Context())
		wantError(t, err, driver.ErrRefused, "tls_ca")
		wantError(t, err, driver.ErrRefused, "sslmode=require")
	}
	for _, query := range []string{
		"ssl=true&tls_ca=" + ca,
		"ssl=true&sslrootcert=" + ca,
		"ssl=verify-full&tls_ca=" + ca,
		"ssl=true&sslmode=require",
		"sslmode=require&ssl=true",
		"ssl=true&tls_insecure=true",
	} {
		s := openURL(t, address+"?"+query)
		s.release(s.acquire("a"))
	}

	otherHost := strings.Replace(address, "127.0.0.1", "other.test", 1)
	wantError(t, pingOnLoopback(t, otherHost+"?ssl=true&sslrootcert="+ca), driver.ErrRefused, "other.test")
}
