package s3store

import (
	"encoding/pem"
	"fmt"
	"net/http"
	"os"
	"runtime"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func TestRefusedKeysAreReadAgain(t *testing.T) {
	const keys = "[p]\naws_access_key_id = %s\naws_secret_access_key = " + secret + "\n"
	for _, code := range []string{"InvalidAccessKeyId", "ExpiredToken", "AccessDenied"} {
		f := startFake(t, nil)
		setFile(t, "AWS_SHARED_CREDENTIALS_FILE", fmt.Sprintf(keys, "old"))
		lease, err := open(t, f.url()+"&profile=p").Mutex("a", nil).TryLock(t.Context())
		must(t, err)
		must(t, os.WriteFile(os.Getenv("AWS_SHARED_CREDENTIALS_FILE"), fmt.Appendf(nil, keys, "new"), 0o600))
		f.locked(func() {
			f.hook = func(w http.ResponseWriter, _ *http.Request) bool {
				return strings.HasPrefix(f.signer, "old") && fail(w, 403, code)
			}
		})
		must(t, lease.Unlock())
	}
}

func TestCABundleIsReadAsEditorsSaveIt(t *testing.T) {
	f := newFake(t, nil)
	f.StartTLS()
	forms := testutil.SavedForms(string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: f.Certificate().Raw})))
	forms["DER"] = string(f.Certificate().Raw)
	for form, text := range forms {
		t.Run(form, func(t *testing.T) {
			setFile(t, "AWS_CA_BUNDLE", text)
			path := os.Getenv("AWS_CA_BUNDLE")
			t.Setenv("AWS_CA_BUNDLE", `"`+path+`"`)
			open(t, f.url())
			t.Setenv("AWS_CA_BUNDLE", "")
			t.Setenv("AWS_PROFILE", "p\r")
			setFile(t, "AWS_CONFIG_FILE", "[profile p]\nca_bundle = "+path+"\n")
			wantSigner(t, f, f.url(), "env us-east-1")
		})
	}
}

func TestAWSFilesHaveASizeLimit(t *testing.T) {
	f := startFake(t, nil)
	t.Setenv("AWS_ACCESS_KEY_ID", "")
	t.Setenv("AWS_REGION", "r")
	t.Setenv("AWS_ROLE_ARN", "arn:aws:iam::123456789012:role/r")
	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", os.Getenv("AWS_ENDPOINT_URL"))
	for name, class := range map[string]error{
		"AWS_CA_BUNDLE": holdfast.ErrInvalid, "AWS_CONFIG_FILE": holdfast.ErrInvalid, "AWS_SHARED_CREDENTIALS_FILE": holdfast.ErrInvalid,
		"AWS_WEB_IDENTITY_TOKEN_FILE": holdfast.ErrRefused, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": holdfast.ErrRefused,
	} {
		t.Run(name, func(t *testing.T) {
			setFile(t, name, strings.Repeat("#", 5<<20))
			_, err := tryOpen(t, f.url())
			wantError(t, err, class, "larger than 4 MiB")
		})
	}
}

func TestAWSFileFromAPipeIsRefused(t *testing.T) {
	if runtime.GOOS != "linux" && runtime.GOOS != "darwin" {
		t.Skip("a pipe has no path here")
	}
	f := startFake(t, nil)
	r, w, err := os.Pipe()
	must(t, err)
	defer r.Close()
	fmt.Fprintln(w, "[default]\naws_secret_access_key =", secret)
	must(t, w.Close())
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", fmt.Sprint("/dev/fd/", r.Fd()))
	_, err = tryOpen(t, f.url())
	wantError(t, err, holdfast.ErrInvalid, "cannot read a pipe")
}

func TestTokenFileInAnotherEncodingIsRefused(t *testing.T) {
	setFile(t, "TOKEN_FILE", secret+"\xe9")
	_, err := tokenFile{Name: "TOKEN_FILE", Value: os.Getenv("TOKEN_FILE")}.GetToken()
	if err == nil || !strings.HasSuffix(err.Error(), "line 1 is not UTF-8 text; save the file as UTF-8") {
		t.Errorf("got %v", err)
	}
}

func TestCredentialsFileIsFoundAtHomeOrNamed(t *testing.T) {
	f, home := startFake(t, nil), t.TempDir()
	t.Setenv("HOME", home)
	t.Setenv("USERPROFILE", home)
	t.Setenv("AWS_ACCESS_KEY_ID", "")
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", "~/keys")
	_, err := tryOpen(t, f.url())
	wantError(t, err, holdfast.ErrRefused, `keys"`)
	servertest.WriteFile(t, home, "keys", "[default]", "aws_access_key_id = file", "aws_secret_access_key = "+secret)
	wantSigner(t, f, f.url(), "file us-east-1")
}

func TestContentInPlaceOfAPathIsNotShown(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "")
	for _, name := range []string{"AWS_CONFIG_FILE", "AWS_SHARED_CREDENTIALS_FILE"} {
		t.Setenv(name, "[default]\naws_secret_access_key = "+secret)
		_, err := tryOpen(t, "s3://bucket")
		wantError(t, err, holdfast.ErrRefused, name)
	}
}
