//go:build linux || darwin || freebsd

package urls

import (
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func tlsURL(s *redistest.Server, ca, cert, key string) string {
	return "rediss://" + s.Addr() + "?tls_ca=" + ca + "&tls_cert=" + cert + "&tls_key=" + key
}

func TestFilesAsEditorsSaveThem(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{TLS: true, Password: "pé€w"})
	ca, cert, key := readFile(t, s.CAFile()), readFile(t, s.CertFile()), readFile(t, s.KeyFile())
	for form := range testutil.SavedForms("") {
		t.Run(form, func(t *testing.T) {
			save := func(text string) string { return tempFile(t, testutil.SavedForms(text)[form]) }
			password := "&password_file=" + save("pé€w\n")
			open(t, tlsURL(s, save(ca), save(cert), save(key))+password)
			joined := tempFile(t, testutil.SavedForms(cert)[form]+testutil.SavedForms(key)[form])
			open(t, tlsURL(s, s.CAFile(), joined, joined)+password)
		})
	}
	der := func(text string) string {
		block, _ := pem.Decode([]byte(text))
		return tempFile(t, string(block.Bytes))
	}
	t.Setenv("HOME", filepath.Dir(tempFile(t, "pé€w")))
	open(t, tlsURL(s, der(ca), der(cert), der(key))+"&password_file=~/file")

	for _, encrypted := range []pem.Block{
		{Type: "ENCRYPTED PRIVATE KEY"},
		{Type: "RSA PRIVATE KEY", Headers: map[string]string{"Proc-Type": "4,ENCRYPTED"}},
	} {
		rejected(t, "is encrypted", tlsURL(s, s.CAFile(), s.CertFile(), tempFile(t, string(pem.EncodeToMemory(&encrypted)))))
	}
	rejected(t, "no PEM or DER certificate", tlsURL(s, s.CAFile(), s.KeyFile(), s.CertFile()))
	rejected(t, "no PEM or DER private key", tlsURL(s, s.CAFile(), s.CertFile(), s.CertFile()))
	rejected(t, "does not match", tlsURL(s, s.CAFile(), s.CAFile(), s.KeyFile()))
	for cause, path := range map[string]string{
		"blank": tempFile(t, "  \n"), "larger than": tempFile(t, strings.Repeat("x", 5<<20)), "is a directory": t.TempDir(),
		"variable": "$HOME/file", `"~/none": no such file`: "~/none",
	} {
		rejected(t, cause, "redis://h?password_file="+path)
	}
}

func TestFilesInOtherEncodingsAreRefused(t *testing.T) {
	const cause = "line 1 is not UTF-8 text; save the file as UTF-8"
	certs := servertest.NewCertificates(t, t.TempDir())
	for form, password := range testutil.OtherEncodings(secret + "é\n") {
		rejected(t, cause, "redis://h?password_file="+tempFile(t, password))
		save := func(path string) string {
			return tempFile(t, testutil.OtherEncodings("subject=café\n" + readFile(t, path))[form])
		}
		for _, url := range []string{
			"rediss://h?tls_ca=" + save(certs.CAFile()),
			"rediss://h?tls_cert=" + save(certs.CertFile()) + "&tls_key=" + certs.KeyFile(),
			"rediss://h?tls_cert=" + certs.CertFile() + "&tls_key=" + save(certs.KeyFile()),
		} {
			if form == "windows-1252" { // Only the text around the block differs from UTF-8.
				openLater(t, url)
			} else {
				rejected(t, cause, url)
			}
		}
	}
}

func TestPasswordVariable(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{Password: "other", ACL: []string{"app on >pw ~* &* +@all"}})
	for _, form := range []string{"%s\r", "%s\n", "%s ", `"%s"`, "'%s'\r"} {
		t.Setenv("HOLDFAST_REDIS_USER", fmt.Sprintf(form, "app"))
		t.Setenv("HOLDFAST_REDIS_PASSWORD", fmt.Sprintf(form, "pw"))
		open(t, "redis://"+s.Addr())
	}
	t.Setenv("HOLDFAST_REDIS_PASSWORD", `"wrong" `)
	if err := openLater(t, "redis://"+s.Addr()).Ping(t.Context()); !errors.Is(err, holdfast.ErrRefused) {
		t.Errorf("Ping with a wrong password: %v, want ErrRefused", err)
	}
}

func TestPasswordsThatOnlyLookLikeSlips(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{Password: "other"})
	for _, password := range []string{"pw ", " pw", `"pw"`, "p\nw", "p\rw"} {
		s.Do("ACL", "SETUSER", "app", "on", "resetpass", ">"+password, "~*", "&*", "+@all")
		t.Setenv("HOLDFAST_REDIS_PASSWORD", password)
		url := "redis://app@" + s.Addr() + "/1"
		sameLocks(t, url, url+"?password_file="+tempFile(t, password+"\n"))
	}
	setPassword("p\xe9w", s) // A variable is not decoded, so it can have any bytes.
	t.Setenv("HOLDFAST_REDIS_PASSWORD", "p\xe9w")
	open(t, "redis://app@"+s.Addr())
}

func TestPasswordFromAPipe(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{Password: "pw"})
	r, w, err := os.Pipe()
	must(t, err)
	fmt.Fprintln(w, "pw")
	w.Close()
	url := fmt.Sprintf("redis://%s?password_file=/dev/fd/%d", s.Addr(), r.Fd())
	open(t, url)
	again := openLater(t, url)
	r.Close()
	must(t, again.Ping(t.Context()))
}
