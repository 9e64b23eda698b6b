package s3store

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// place returns the URL of a bucket without loading the SDK's settings or creating a client.
func place(url string, sources ...any) (string, error) {
	s, err := parseURL(url, os.Getenv)
	if err != nil {
		return "", err
	}
	u, _, err := s.locate(aws.Config{Region: s.region, ConfigSources: sources})
	return fmt.Sprint(u), err
}

func TestURLSelectsTheBucketsAddress(t *testing.T) {
	for url, want := range map[string]string{
		"s3://b/p?region=eu-west-1":                                  "https://b.s3.eu-west-1.amazonaws.com",
		"s3://b.c?region=eu-west-1":                                  "https://s3.eu-west-1.amazonaws.com/b.c",
		"s3://b?region=cn-north-1&path_style=true":                   "https://s3.cn-north-1.amazonaws.com.cn/b",
		"s3://b?endpoint=http://[::1]:9000/":                         "http://[::1]:9000/b",
		"s3://b?endpoint=http://[::1]":                               "http://[::1]/b",
		"s3://2024?endpoint=https://h/s3":                            "https://h/s3/2024",
		"s3://b?endpoint=https://h&path_style=false":                 "https://b.h",
		"s3://b/p?endpoint=https://h/%62/p":                          "https://h/b/p/b",
		"s3://b?endpoint=https://b.s3.amazonaws.com&path_style=true": "https://b.s3.amazonaws.com/b",
	} {
		if got, err := place(url); got != want {
			t.Errorf("%s: got %s, %v; want %s", url, got, err, want)
		}
	}
	got, err := place("s3://b?region=us-east-2", config.EnvConfig{UseFIPSEndpoint: aws.FIPSEndpointStateEnabled},
		config.SharedConfig{UseDualStackEndpoint: aws.DualStackEndpointStateEnabled})
	if got != "https://b.s3-fips.dualstack.us-east-2.amazonaws.com" {
		t.Errorf("got %s, %v", got, err)
	}
}

func TestMistakesInTheURLAreNamed(t *testing.T) {
	for url, want := range map[string]string{
		"s3:///p":                                           "no bucket",
		"s3://minio:9000/b":                                 "in place of the bucket",
		"s3://b.s3.amazonaws.com":                           "in place of the bucket",
		"s3://b--use1-az4--x-s3":                            "directory bucket",
		"s3://b?sse=true":                                   "AES256",
		"s3://b?sse=AES256&sse_kms_key_id=k":                "aws:kms",
		"s3://b?storage_class=GLACIER":                      "archived",
		"s3://b?acl=a%0Ab":                                  "control character",
		"s3://b//p":                                         "variable unset",
		"s3://b/p/..":                                       "a part . or ..",
		"s3://b/" + strings.Repeat("p", 251):                "at most 250",
		"s3://b":                                            "no region",
		"s3://b?region=a.b/":                                "special characters",
		"s3://b?regoin=a":                                   "region",
		"s3://b?expiry=never":                               "clock or observed",
		"s3://b?tls=false":                                  "http://",
		"s3://key@b":                                        passwordEnv,
		"s3://key:a/" + secret + "@b":                       "",
		"s3://b?endpoint=h:9000":                            "https://HOST",
		"s3://b?endpoint=http://k:" + secret + "%40h":       "https://HOST",
		"s3://b?endpoint=https://h/b/":                      "ends with the bucket",
		"s3://b?endpoint=http://h&tls_insecure=true":        "no effect",
		"s3://b?endpoint=http://127.0.0.1&path_style=false": "IP address",
	} {
		_, err := place(url)
		wantError(t, err, holdfast.ErrInvalid, want)
	}
}

func setFile(t *testing.T, variable, content string) {
	path := filepath.Join(t.TempDir(), "file")
	must(t, os.WriteFile(path, []byte(content), 0o600))
	t.Setenv(variable, path)
}

func wantSigner(t *testing.T, f *fake, url, want string) {
	t.Helper()
	open(t, url)
	var got string
	if f.locked(func() { got, f.signer = f.signer, "" }); got != want {
		t.Errorf("%s: the server saw %q, want %q", url, got, want)
	}
}

func TestURLComesBeforeVariablesAndThoseBeforeTheProfile(t *testing.T) {
	a, b := startFake(t, nil), startFake(t, nil)
	setFile(t, "AWS_CONFIG_FILE", fmt.Sprintf("[profile p]\nregion=r1\naws_access_key_id=file\naws_secret_access_key=%s\n"+
		"endpoint_url=%s\nservices=s\n[services s]\ns3 =\n  endpoint_url = %s\n", secret, b.URL, a.URL))
	t.Setenv("AWS_ENDPOINT_URL", "")
	wantSigner(t, a, "s3://bucket?profile=p", "file r1")
	t.Setenv("AWS_ENDPOINT_URL", b.URL)
	t.Setenv("AWS_REGION", "r2\r")
	wantSigner(t, b, "s3://bucket?profile=p", "file r2")
	t.Setenv("AWS_ENDPOINT_URL_S3", `"`+a.URL+`"`)
	t.Setenv("AWS_SECRET_ACCESS_KEY", secret+"\n")
	wantSigner(t, a, "s3://bucket", "env r2")
	_, err := tryOpen(t, "s3://bucket?profile=q")
	wantError(t, err, holdfast.ErrInvalid, "profile does not exist")
	t.Setenv(passwordEnv, secret)
	t.Setenv("AWS_PROFILE", "q") // a complete URL does not need it
	wantSigner(t, b, "s3://url@bucket?region=r3&endpoint="+b.URL, "url r3")
}

func TestAWSFilesAreReadOrRefusedWithTheCause(t *testing.T) {
	f := startFake(t, nil)
	causes := map[string]string{"bom": "byte order mark", "utf16le": "byte order mark", "utf16be": "byte order mark", "utf32": "byte order mark", "cr": "carriage return"}
	files := map[string]string{
		"AWS_SHARED_CREDENTIALS_FILE": "[p]\naws_access_key_id = file\naws_secret_access_key = " + secret + "\n[é]\n",
		"AWS_CONFIG_FILE":             "[profile p]\nregion = r1\n[profile é]\n",
	}
	for variable, text := range files {
		for name, text := range files {
			setFile(t, name, text)
		}
		forms := testutil.SavedForms(text)
		forms["comments"] = "\ufeff# caf\xe9\n; caf\xe9\n" + text
		for form, content := range testutil.OtherEncodings(text) {
			forms[form], causes[form] = content, cmp.Or(causes[form], "is not UTF-8 text")
		}
		for form, content := range forms {
			t.Run(variable+"/"+form, func(t *testing.T) {
				if setFile(t, variable, content); causes[form] == "" {
					wantSigner(t, f, f.url()+"&profile=p", "file r1")
					return
				}
				_, err := tryOpen(t, f.url()+"&profile=p")
				wantError(t, err, holdfast.ErrInvalid, causes[form])
			})
		}
	}
}

func TestMissingCredentialsAreExplainedWithoutSecrets(t *testing.T) {
	f := startFake(t, nil)
	setFile(t, "AWS_CONFIG_FILE", "[profile p]\ncredential_process = echo "+secret+"\n")
	_, err := tryOpen(t, f.url()+"&profile=p")
	wantError(t, err, holdfast.ErrRefused, "credential_process")
	f.wantRequests(t, "")
}

func TestSecretKeyRotatesInItsFile(t *testing.T) {
	f, dir := startFake(t, nil), t.TempDir()
	c := open(t, "s3://key@bucket?endpoint="+f.URL+"&password_file="+servertest.WriteFile(t, dir, "secret", secret))
	servertest.WriteFile(t, dir, "secret", "next")
	must(t, cycle(t, c, "before the server knows it"))
	f.locked(func() { f.secret = "next" })
	must(t, cycle(t, c, "afterwards"))
}

func TestNewReplacesATokenThatExpiresEarly(t *testing.T) {
	f := startFake(t, func(w http.ResponseWriter, r *http.Request) bool {
		return r.Header.Get("X-Amz-Security-Token") != "2" && fail(w, 400, "ExpiredToken")
	})
	calls := 0
	provider := aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) {
		calls++
		n := fmt.Sprint(calls)
		return aws.Credentials{AccessKeyID: n, SecretAccessKey: secret, SessionToken: n, CanExpire: true, Expires: time.Now().Add(time.Hour)}, nil
	})
	c, err := New(aws.Config{BaseEndpoint: &f.URL, Credentials: provider, HTTPClient: f.Client()}, "bucket", &Options{Client: holdfast.Options{Timeout: testutil.Timeout}})
	must(t, err)
	defer c.Close(t.Context())
	f.wantRequests(t, "")
	must(t, c.Ping(t.Context()))
	f.wantRequests(t, "GET GET")
	must(t, cycle(t, c, "a"))
}

func TestReapedCredentialProcessRunsAgain(t *testing.T) {
	failure := error(syscall.ECHILD)
	k := newKeyring(aws.Config{Credentials: aws.CredentialsProviderFunc(func(context.Context) (c aws.Credentials, err error) {
		err, failure = failure, nil
		return c, err
	})}, &settings{})
	_, err := k.candidates(t.Context())
	must(t, err)
}

func TestWritesHaveTheHeadersThatAPolicyDemands(t *testing.T) {
	for _, tt := range [][3]string{
		{"sse=AES256", "Server-Side-Encryption", "AES256"},
		{"sse_kms_key_id=alias/k", "Server-Side-Encryption", "aws:kms"},
		{"sse_kms_key_id=arn:aws:kms:r:1:key/k", "Server-Side-Encryption-Aws-Kms-Key-Id", "arn:aws:kms:r:1:key/k"},
		{"acl=bucket-owner-full-control", "Acl", "bucket-owner-full-control"},
		{"storage_class=ONEZONE_IA", "Storage-Class", "ONEZONE_IA"},
		{"tagging=a=b%26c=d", "Tagging", "a=b&c=d"},
		{"request_payer=requester", "Request-Payer", "requester"},
	} {
		f := startFake(t, func(w http.ResponseWriter, r *http.Request) bool {
			return r.Method == "PUT" && (r.Header.Get("X-Amz-"+tt[1]) != tt[2] || r.Header.Get("Content-Md5") == "") && fail(w, 403, "AccessDenied")
		})
		wantError(t, cycle(t, open(t, f.url()), "a"), holdfast.ErrRefused, "")
		must(t, cycle(t, open(t, f.url()+"&"+tt[0]), "a"))
	}
}

func TestTimeoutLimitsOpen(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), testutil.Timeout)
	defer cancel()
	_, err := Open(ctx, "s3://bucket?timeout=20ms&endpoint=http://"+servertest.Silent(t, "127.0.0.1:0"), nil)
	wantError(t, err, holdfast.ErrUnavailable, "20ms")
}

func TestTLSFilesAreVerifiedAndRotate(t *testing.T) {
	certs, other := servertest.NewCertificates(t, t.TempDir()), servertest.NewCertificates(t, t.TempDir())
	f := newFake(t, func(w http.ResponseWriter, _ *http.Request) bool {
		w.Header().Set("Connection", "close")
		return false
	})
	f.TLS = &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
		c, err := certs.TLSConfig()
		if err == nil {
			c.ClientCAs, c.ClientAuth = c.RootCAs, tls.RequireAndVerifyClientCert
		}
		return c, err
	}}
	f.StartTLS()
	url := f.url() + "&tls_cert=" + certs.CertFile() + "&tls_key=" + certs.KeyFile()
	t.Setenv("AWS_CA_BUNDLE", certs.CAFile())
	open(t, url)
	for param, want := range map[string]string{"&tls_ca=" + other.CAFile(): "set tls_ca", "&tls_server_name=wrong": "set tls_server_name"} {
		_, err := tryOpen(t, url+param)
		wantError(t, err, holdfast.ErrUnavailable, want)
	}
	c := open(t, url+"&tls_ca="+certs.CAFile())
	must(t, certs.Write())
	must(t, c.Ping(t.Context()))
}
