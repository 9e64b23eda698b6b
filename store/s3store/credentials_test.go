package s3store

import (
	"crypto/sha1"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

const testRole = "arn:aws:iam::123456789012:role/locks"

func setProfile(t *testing.T, lines string) {
	t.Setenv("AWS_CONFIG_FILE", servertest.WriteFile(t, t.TempDir(), "config", "[default]", lines))
}

func signOn(t *testing.T, expiry string) {
	home := t.TempDir()
	t.Setenv("HOME", home)
	t.Setenv("USERPROFILE", home)
	dir := filepath.Join(home, ".aws", "sso", "cache")
	must(t, os.MkdirAll(dir, 0o700))
	servertest.WriteFile(t, dir, fmt.Sprintf("%x.json", sha1.Sum([]byte("s"))),
		`{"accessToken":"a","refreshToken":"r","clientId":"c","clientSecret":"s","expiresAt":"`+expiry+`-01-01T00:00:00Z"}`)
	setProfile(t, "sso_session=s\nsso_account_id=1\nsso_role_name=r\n[sso-session s]\nsso_region=us-east-1\nsso_start_url=http://127.0.0.1")
}

// credentialSources configure the sources that send requests.
var credentialSources = map[string]func(*testing.T){
	"container": func(t *testing.T) { t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", os.Getenv("AWS_ENDPOINT_URL")) },
	"web identity": func(t *testing.T) {
		t.Setenv("AWS_ROLE_ARN", testRole)
		t.Setenv("AWS_WEB_IDENTITY_TOKEN_FILE", servertest.WriteFile(t, t.TempDir(), "token", "token"))
	},
	"role": func(t *testing.T) {
		setProfile(t, "role_arn="+testRole+"\nsource_profile=base\n[profile base]\naws_access_key_id=a\naws_secret_access_key="+secret)
	},
	"sign-on":         func(t *testing.T) { signOn(t, "2999") },
	"expired sign-on": func(t *testing.T) { signOn(t, "2001") },
}

func TestFailingSourceOfCredentialsIsAnOutage(t *testing.T) {
	const closed = 0
	t.Setenv("AWS_ACCESS_KEY_ID", "")
	t.Setenv("AWS_MAX_ATTEMPTS", "1")
	for name, configure := range credentialSources {
		for status, want := range map[int]error{closed: holdfast.ErrUnavailable, 503: holdfast.ErrUnavailable, 429: holdfast.ErrUnavailable, 403: holdfast.ErrRefused} {
			t.Run(fmt.Sprint(name, "/", status), func(t *testing.T) {
				if status != closed {
					s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }))
					defer s.Close()
					t.Setenv("AWS_ENDPOINT_URL", s.URL)
				}
				// The SDK sets up its sources before it reads AWS_ENDPOINT_URL.
				for _, service := range []string{"STS", "SSO", "SSO_OIDC"} {
					t.Setenv("AWS_ENDPOINT_URL_"+service, os.Getenv("AWS_ENDPOINT_URL"))
				}
				configure(t)
				_, err := tryOpen(t, "s3://bucket?region=us-east-1")
				wantError(t, err, want, "no AWS credentials")
			})
		}
	}
}

// The SDK tries the metadata service whenever nothing is configured. This test sends no request.
func TestUnreachableMetadataServiceIsAnOutageOnlyIfConfigured(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "")
	for profile, want := range map[string]error{
		"": holdfast.ErrRefused,
		"ec2_metadata_service_endpoint=" + os.Getenv("AWS_ENDPOINT_URL"): holdfast.ErrUnavailable,
		"credential_source=Ec2InstanceMetadata\nrole_arn=" + testRole:    holdfast.ErrUnavailable,
	} {
		setProfile(t, profile)
		err := backendAt(t, "s3://bucket?region=us-east-1").keys.explain(t.Context(), &smithyhttp.RequestSendError{Err: syscall.ECONNREFUSED})
		if !errors.Is(err, want) {
			t.Errorf("with %q: %v, want %v", profile, err, want)
		}
	}
}
