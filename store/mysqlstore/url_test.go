package mysqlstore

import (
	"fmt"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
)

func TestInvalidURL(t *testing.T) {
	for rest, want := range map[string]string{
		"/db":                                    "no host",
		"127.0.0.1:1":                            "one database",
		"127.0.0.1:1/db/table":                   "one database",
		"127.0.0.1:1,127.0.0.1:2/db":             "several hosts",
		"tcp(127.0.0.1:1)/db":                    "USER:PASSWORD@HOST:PORT",
		"127.0.0.1:1/db?socket=/s":               "both a host and a socket",
		"/db?socket=":                            "is empty",
		"127.0.0.1:1/db?table=":                  "is empty",
		"127.0.0.1:1/db?table=a`b":               "table name",
		"127.0.0.1:1/db?tablo=a":                 "did you mean table",
		"127.0.0.1:1/db?timeout=0s":              "positive",
		"127.0.0.1:1/db?allowAllFiles=true":      "unknown",
		"127.0.0.1:1/db?password=s3cret":         "USER:PASSWORD",
		"127.0.0.1:1/db?password_file=f":         "both a password",
		"127.0.0.1:1/db?useSSL=true":             "tls=true",
		"127.0.0.1:1/db?unix_socket=/s":          "use socket",
		"127.0.0.1:1/db?tls=s3cret":              "mode is unknown",
		"127.0.0.1:1/db?tls_ca=f":                "no effect",
		"127.0.0.1:1/db?tls=required&tls_ca=f":   "no effect",
		"127.0.0.1:1/db?ssl-mode=VERIFY_CA":      "set tls_ca",
		"127.0.0.1:1/db?tls=1&ssl-mode=DISABLED": "repeated",
	} {
		_, err := parseURL("mysql://u:s3cret@" + rest)
		wantError(t, err, holdfast.ErrInvalid, want)
	}
}

func TestParametersOfOtherClients(t *testing.T) {
	for url, same := range map[string]string{
		"jdbc:mysql://h/db?user=u&password=a%26b&useSSL=false": "mysql://u:a%26b@h/db?tls=false",
		"mariadb+pymysql://u@h/db?ssl_disabled=True":           "mysql://u@h/db?tls=false",
		"mysql://u@h/db?useSSL=false&sslMode=VERIFY_IDENTITY":  "mysql://u@h/db?tls=true",
		"mysql://u@h/db?sslMode=verify-full":                   "mysql://u@h/db?tls=true",
	} {
		got, err := parseURL(url)
		check(t, err)
		want, err := parseURL(same)
		check(t, err)
		if got.driver.FormatDSN() != want.driver.FormatDSN() || got.tlsMode != want.tlsMode {
			t.Errorf("%s differs from %s", url, same)
		}
	}
}

func ping(t *testing.T, url string) error {
	c, err := holdfast.Open(t.Context(), url, &holdfast.Options{Timeout: testutil.Timeout})
	if err != nil {
		return err
	}
	return c.Close(t.Context())
}

func TestConnect(t *testing.T) {
	s := mysqltest.Shared(t)
	user, db := servertest.Name(), mysqltest.Config(t, s.URL(t)).DBName
	s.Exec(t, fmt.Sprintf("CREATE USER %s IDENTIFIED BY 's3cret@/ '; GRANT ALL ON %s.* TO %[1]s", user, db))
	login, location := "mysql://"+user+":s3cret%40%2F%20@", s.Addr()+"/"+db
	check(t, ping(t, login+location+"?charset=utf8mb4&parseTime=True&loc=Local&pool=5&serverVersion=8.0&allowPublicKeyRetrieval=true&tls=preferred"))
	check(t, ping(t, login+"/"+db+"?socket="+s.Socket()))
	wantError(t, ping(t, "mysql://"+user+":s3cret@"+location), holdfast.ErrRefused, "check the user and password")
	wantError(t, ping(t, "mysql://"+user+"@"+location), holdfast.ErrRefused, "no password was found in the URL or "+passwordEnv)
	wantError(t, ping(t, login+location+"?tls=true"), holdfast.ErrRefused, "")
	wantError(t, ping(t, login+servertest.Addr(t)+"/db"), holdfast.ErrUnavailable, "refused")
	wantError(t, ping(t, s.AdminURL()+"missing"), holdfast.ErrRefused, "create the database")

	dir := t.TempDir()
	f := open(t, "mysql://"+user+"@"+location+"?password_file="+servertest.WriteFile(t, dir, "password", "old"))
	wantError(t, f.Ping(t.Context()), driver.ErrRefused, "password")
	servertest.WriteFile(t, dir, "password", "s3cret@/ ")
	check(t, f.Ping(t.Context()))

	t.Setenv(userEnv, "")
	wantError(t, ping(t, "mysql://"+location), holdfast.ErrInvalid, "no user")
	t.Setenv(userEnv, user)
	t.Setenv(passwordEnv, "s3cret@/ ")
	check(t, ping(t, "mysql://"+location))
}

func TestSilentServer(t *testing.T) {
	s := mysqltest.Shared(t)
	link := servertest.NewLink(t, s.Addr())
	link.DropReplies()
	_, err := Open(t.Context(), link.URL(s.URL(t))+"?timeout=50ms", nil)
	wantError(t, err, holdfast.ErrUnavailable, "address")
}
