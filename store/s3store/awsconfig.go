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
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/credentials/endpointcreds"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/smithy-go/logging"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/internal/urlfile"
	"github.com/holdfast-go/holdfast/internal/usertext"
	"github.com/holdfast-go/holdfast/store/internal/httpcall"
)

func variable(name string) string { return usertext.Value(os.Getenv(name)) }

// An awsSource loads the AWS variables and files. It gives the SDK only what Holdfast's own
// reader has checked.
type awsSource struct {
	region, profile string
	timeout         time.Duration
	files           sharedFiles
}

// loadAWS reads the AWS variables and files, unless the URL leaves nothing to them.
func (s *settings) loadAWS(ctx context.Context) (aws.Config, error) {
	needsRoots := !strings.HasPrefix(s.endpoint, "http://") && (s.conn.TLS == nil || s.conn.TLS.Base.RootCAs == nil)
	if s.accessKey != "" && s.region != "" && s.endpoint != "" && s.profile == "" && !needsRoots {
		return aws.Config{Region: s.region}, nil
	}
	s.source = &awsSource{
		region: cmp.Or(s.region, variable("AWS_REGION"), variable("AWS_DEFAULT_REGION")), profile: s.profile, files: findSharedFiles(),
		// The SDK refreshes credentials without a deadline, and all requests wait for that.
		timeout: max(10*time.Second, s.Client.Timeout),
	}
	cfg, bundle, err := s.source.load(ctx)
	s.bundle = bundle
	return cfg, err
}

// load also returns the CA bundle, if one is set.
func (a *awsSource) load(ctx context.Context) (cfg aws.Config, bundle *urlfile.TLS, err error) {
	o := config.LoadOptions{
		Region: a.region, Logger: logging.Nop{},
		HTTPClient: awshttp.NewBuildableClient().WithTimeout(a.timeout),
	}
	o.SharedConfigFiles, o.SharedCredentialsFiles, err = a.files.paths()
	if err != nil {
		return cfg, nil, err
	}
	readTokenFiles(&o)
	if bundle, err = readBundle(ctx, &o, a.selectProfile(&o)); err != nil {
		return cfg, nil, err
	}
	cfg, err = config.LoadDefaultConfig(ctx, func(to *config.LoadOptions) error { *to = o; return nil })
	if errors.As(err, new(config.SharedConfigProfileNotExistError)) {
		err = lockerr.Invalid("the AWS profile does not exist; %s", cmp.Or(a.files.unreadable(), "check the parameter profile, AWS_PROFILE and any source_profile"))
	} else if err != nil {
		err = lockerr.Invalid("the AWS settings cannot be loaded: %s; check the AWS_ variables and the files in ~/.aws", httpcall.Text(err.Error()))
	}
	return cfg, bundle, err
}

// selectProfile returns the name of the profile that applies.
func (a *awsSource) selectProfile(o *config.LoadOptions) string {
	written := cmp.Or(os.Getenv("AWS_PROFILE"), os.Getenv("AWS_DEFAULT_PROFILE"))
	name := cmp.Or(a.profile, usertext.Value(written), "default")
	if o.SharedConfigProfile = a.profile; a.profile == "" && written != usertext.Value(written) {
		// Unlike the variable, this option would put the profile before the keys in other variables.
		o.SharedConfigProfile = name
		if env, _ := config.NewEnvConfig(); env.Credentials.HasKeys() {
			o.Credentials = credentials.StaticCredentialsProvider{Value: env.Credentials}
		}
	}
	return name
}

func readBundle(ctx context.Context, o *config.LoadOptions, profile string) (*urlfile.TLS, error) {
	file := storeurl.Param{Name: "AWS_CA_BUNDLE", Value: variable("AWS_CA_BUNDLE")}
	if file.Value == "" {
		shared, _ := config.LoadSharedConfigProfile(ctx, profile, func(to *config.LoadSharedConfigOptions) { // load reports the errors
			to.ConfigFiles, to.CredentialsFiles = o.SharedConfigFiles, o.SharedCredentialsFiles
		})
		if file = (storeurl.Param{Name: "ca_bundle", Value: usertext.Value(shared.CustomCABundle)}); file.Value == "" {
			return nil, nil
		}
	}
	bundle, err := urlfile.OpenTLS(urlfile.TLSParams{CA: file})
	if err != nil {
		return nil, err
	}
	text, err := urlfile.ReadText(file)
	o.CustomCABundle = strings.NewReader(urlfile.ToPEM(text.Raw))
	return bundle, err
}

// readTokenFiles replaces the SDK's readers for the tokens of a pod.
func readTokenFiles(o *config.LoadOptions) {
	o.WebIdentityRoleCredentialOptions = func(w *stscreds.WebIdentityRoleOptions) {
		if path, ok := w.TokenRetriever.(stscreds.IdentityTokenFile); ok {
			w.TokenRetriever = tokenFile{Name: "the web identity token file", Value: usertext.Value(string(path))}
		}
		w.RoleARN, w.RoleSessionName = usertext.Value(w.RoleARN), usertext.Value(w.RoleSessionName)
	}
	const name = "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"
	if path := variable(name); path != "" {
		o.EndpointCredentialOptions = func(e *endpointcreds.Options) { e.AuthorizationTokenProvider = tokenFile{Name: name, Value: path} }
	}
}
