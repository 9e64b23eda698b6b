package s3store

import (
	"cmp"
	"context"
	"net"
	"net/url"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/usertext"
)

// locate returns the URL of the bucket, without a final slash, and the region for signatures.
func (s *settings) locate(cfg aws.Config) (*url.URL, string, error) {
	endpoint, region := cmp.Or(s.endpoint, usertext.Value(configuredEndpoint(cfg))), usertext.Value(cfg.Region)
	pathStyle := endpoint != "" || strings.ContainsAny(s.bucket, "._") || s.bucket != strings.ToLower(s.bucket)
	if s.PathStyle != nil {
		pathStyle = *s.PathStyle
	}
	switch {
	case strings.ContainsFunc(region, special):
		return nil, "", lockerr.Invalid("the region has special characters; use a name such as eu-west-1")
	case endpoint == "" && strings.HasSuffix(s.bucket, "--x-s3"):
		return nil, "", lockerr.Invalid("a directory bucket has an API of its own, and cannot keep locks; give all clients a general purpose bucket")
	case endpoint == "" && region == "":
		return nil, "", lockerr.Invalid("no region is set; set AWS_REGION or the parameter region, or endpoint for a server outside AWS")
	case endpoint == "":
		endpoint = amazonEndpoint(cfg, region)
	}
	u, err := url.Parse(strings.TrimRight(endpoint, "/"))
	switch {
	case err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || strings.ContainsAny(endpoint, "@?#"):
		return nil, "", lockerr.Invalid("the endpoint must be https://HOST[:PORT] or http://HOST[:PORT]; check the parameter endpoint, AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL and the profile")
	case u.Path == "/"+s.bucket: // That would name the bucket twice, and so select other locks.
		return nil, "", lockerr.Invalid("the endpoint ends with the bucket; give only the server there, and the other clients' place as s3://BUCKET/PREFIX")
	case s.conn.TLS != nil && u.Scheme == "http":
		return nil, "", lockerr.Invalid("the tls parameters have no effect without TLS; start the endpoint with https://")
	case pathStyle:
		u.Path += "/" + s.bucket
	case net.ParseIP(u.Hostname()) != nil:
		return nil, "", lockerr.Invalid("the endpoint is an IP address, so the bucket must be in the path; remove path_style")
	default:
		u.Host = s.bucket + "." + u.Host
	}
	return u, cmp.Or(region, "us-east-1"), nil
}

// configuredEndpoint follows the order of the SDK's clients: variables come before the profile,
// and within each, S3's own setting comes before the general one.
func configuredEndpoint(cfg aws.Config) string {
	ctx, general := context.Background(), aws.ToString(cfg.BaseEndpoint) // nothing here blocks
	if ignore, _, _ := config.GetIgnoreConfiguredEndpoints(ctx, cfg.ConfigSources); ignore {
		return general
	}
	type provider interface {
		GetServiceBaseEndpoint(context.Context, string) (string, bool, error)
	}
	for _, source := range cfg.ConfigSources {
		if p, ok := source.(provider); ok {
			if endpoint, found, _ := p.GetServiceBaseEndpoint(ctx, "S3"); found {
				return endpoint
			}
		}
		if env, ok := source.(config.EnvConfig); ok && env.BaseEndpoint != "" {
			break
		}
	}
	return general
}

func amazonEndpoint(cfg aws.Config, region string) string {
	var fips aws.FIPSEndpointState
	var dual aws.DualStackEndpointState
	for _, source := range cfg.ConfigSources {
		switch s := source.(type) {
		case config.LoadOptions:
			fips, dual = cmp.Or(fips, s.UseFIPSEndpoint), cmp.Or(dual, s.UseDualStackEndpoint)
		case config.EnvConfig:
			fips, dual = cmp.Or(fips, s.UseFIPSEndpoint), cmp.Or(dual, s.UseDualStackEndpoint)
		case config.SharedConfig:
			fips, dual = cmp.Or(fips, s.UseFIPSEndpoint), cmp.Or(dual, s.UseDualStackEndpoint)
		}
	}
	service, domain := "s3", "amazonaws.com"
	if fips == aws.FIPSEndpointStateEnabled {
		service += "-fips"
	}
	if dual == aws.DualStackEndpointStateEnabled {
		service += ".dualstack"
	}
	switch partition, _, _ := strings.Cut(region, "-"); partition {
	case "cn":
		domain = "amazonaws.com.cn"
	case "eusc":
		domain = "amazonaws.eu"
	}
	return "https://" + service + "." + region + "." + domain
}
