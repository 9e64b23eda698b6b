package s3store

import (
	"cmp"
	"context"
	"errors"
	"os"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/smithy-go/logging"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/usertext"
	"github.com/holdfast-go/holdfast/store/internal/httpcall"
)

// loadAWS reads the AWS variables and files, unless the URL leaves nothing to them.
func (s *settings) loadAWS(ctx context.Context) (aws.Config, error) {
	needsRoots := !strings.HasPrefix(s.endpoint, "http://") && (s.conn.TLS == nil || s.conn.TLS.Base.RootCAs == nil)
	if s.accessKey != "" && s.region != "" && s.endpoint != "" && s.profile == "" && !needsRoots {
		return aws.Config{Region: s.region}, nil
	}
	files := []string{
		cmp.Or(usertext.Value(os.Getenv("AWS_CONFIG_FILE")), config.DefaultSharedConfigFilename()),
		cmp.Or(usertext.Value(os.Getenv("AWS_SHARED_CREDENTIALS_FILE")), config.DefaultSharedCredentialsFilename()),
	}
	for i, path := range files {
		decoded, err := decodedCopy(path)
		if decoded != "" {
			defer os.Remove(decoded)
			files[i] = decoded
		}
		if err != nil {
			return aws.Config{}, lockerr.Invalid("%q cannot be converted: %v; save it as UTF-8 without a byte order mark", path, err)
		}
	}
	cfg, err := config.LoadDefaultConfig(ctx,
		config.WithSharedConfigFiles(files[:1]), config.WithSharedCredentialsFiles(files[1:]),
		config.WithRegion(s.region), config.WithSharedConfigProfile(s.profile), config.WithLogger(logging.Nop{}),
		// The SDK refreshes credentials without a deadline, and all requests wait for that.
		config.WithHTTPClient(awshttp.NewBuildableClient().WithTimeout(max(10*time.Second, s.Client.Timeout))))
	if errors.As(err, new(config.SharedConfigProfileNotExistError)) {
		return cfg, lockerr.Invalid("the AWS profile does not exist; check the parameter profile, AWS_PROFILE and any source_profile")
	} else if err != nil {
		return cfg, lockerr.Invalid("the AWS settings cannot be loaded: %s; check the AWS_ variables and the files in ~/.aws", httpcall.Text(err.Error()))
	}
	return cfg, nil
}

// decodedCopy returns the path of a private copy in plain UTF-8, or "" if a file needs none. The
// SDK accepts only paths, and silently skips a profile in UTF-16 or after a byte order mark.
func decodedCopy(path string) (string, error) {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return "", nil // a pipe can be read only once
	}
	raw, err := os.ReadFile(path)
	text := strings.NewReplacer("\r\n", "\r\n", "\r", "\n").Replace(usertext.Decode(string(raw)))
	if err != nil || text == string(raw) {
		return "", nil
	}
	f, err := os.CreateTemp("", "holdfast-aws-")
	if err != nil {
		return "", err
	}
	_, err = f.WriteString(text)
	return f.Name(), lockerr.Join(err, f.Close())
}
