package mongourl

import (
	"errors"
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	_ "github.com/holdfast-go/holdfast/internal/testutil/dnstest" // keeps any lookup in the process
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func noEnv(string) string { return "" }

func TestURLsOfOtherClientsAreAccepted(t *testing.T) {
	ca := url.QueryEscape(servertest.NewCertificates(t, t.TempDir()).CAFile())
	for _, c := range [][2]string{
		{" MongoDB://h\r\n", "holdfast.holdfast_locks tls=false [] mongodb://h/"},
		{"mongodb://a:1,[::1]:2/app/?collection=c&replicaSet=rs", "app.c tls=false [] mongodb://a:1,[::1]:2/app?replicaset=rs"},
		{"mongodb+srv://u:secret@c.x.test/?retryWrites=true&w=majority&appName=C0", "tls=true [] mongodb+srv://u:placeholder@c.x.test/?appname=C0"},
		{"mongodb+srv://u:p%40$s@c.x.test/admin?tls=false&srvMaxHosts=2", "holdfast.holdfast_locks tls=false [] mongodb+srv://u:placeholder@c.x.test/admin?srvmaxhosts=2"},
		{"mongodb://h/?directConnection=True&serverSelectionTimeoutMS=2000&appName=mongosh+2.3", "/?appname=mongosh+2.3&directconnection=true"},
		{"mongodb://u:p@h?authMechanism=DEFAULT&ssl=true&tls=true&uuidRepresentation=standard&maxPoolSize=1", "tls=true [] mongodb://u:placeholder@h/"},
		{"mongodb://h/?w=1&readPreference=nearest&readPreferenceTags=a:b&readPreferenceTags=&journal=false", "[w readPreference journal] mongodb://h/"},
		{"mongodb://h/?tlsAllowInvalidCertificates=false&connect=replicaSet", "tls=false [] mongodb://h/"},
		{"mongodb://CN%3Du@h/?authSource=$external&authMechanism=MONGODB-X509&tlsCAFile=" + ca, "tls=true [] mongodb://CN=u@h/?authmechanism=MONGODB-X509&authsource=%24external"},
	} {
		config, err := Parse(c[0], noEnv)
		got := fmt.Sprintf("%s.%s tls=%v %v %s", config.Database, config.Collection, config.TLS != nil, config.Weaker, config.URI)
		if err != nil || !strings.HasSuffix(got, c[1]) {
			t.Errorf("%q gives %q, %v; want %q", c[0], got, err, c[1])
		}
	}
}

func TestMistakesAreNamedWithoutSecrets(t *testing.T) {
	for _, c := range [][2]string{
		{":///app", "no host"},
		{"+srv://c.x.test:27017", "without a port"},
		{"+srv://u:<db_password>@c.x.test", "placeholder"},
		{"://u:secret@1@h", "%40"},
		{"://u@h", passwordEnv},
		{"://h/local", "MongoDB's own"},
		{"://h/app.locks", "collection separately"},
		{"://h/$DB", "variable"},
		{"://h/?collection=", "empty"},
		{"://h/?collection=system.x", "choose another"},
		{"://h/?collection=a&Collection=b", "contradicts"},
		{"://h/?colection=a", "did you mean collection"},
		{"://h/?ssl=true&tls=false", "contradicts"},
		{"://h/?timeout=3", "timeout"},
		{"://h/?connectTimeoutMS=secret", "connectTimeoutMS"},
		{"://h/?srvMaxHosts=1", "srvMaxHosts"},
		{"://a,b/?directConnection=true", "one host"},
		{"://u:secret@h/?authMechanism=secret", "parameter authMechanism"},
		{"://u:secret@h/?authMechanismProperties=secret", "rejects"},
		{"://h/?tlsCertificateKeyFilePassword=secret", "openssl"},
		{"://h/?tlsAllowInvalidHostnames=true", "tls_server_name"},
	} {
		_, err := Parse("mongodb"+c[0], noEnv)
		if !errors.Is(err, lockerr.ErrInvalid) || !strings.Contains(err.Error(), c[1]) || strings.Contains(strings.ToLower(err.Error()), "secret") {
			t.Errorf("%q gives %v, want %q", c[0], err, c[1])
		}
	}
}
