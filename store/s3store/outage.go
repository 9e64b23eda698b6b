package s3store

import (
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"
)

// sourceIsDown reports whether err, from a source of credentials, is a failure that may pass.
func (k *keyring) sourceIsDown(err error) bool {
	if e, ok := errors.AsType[smithy.APIError](err); ok { // STS sends these with the status 400.
		if _, throttled := retry.DefaultThrottleErrorCodes[e.ErrorCode()]; throttled || e.ErrorCode() == "IDPCommunicationError" {
			return true
		}
	}
	var reply interface{ HTTPStatusCode() int }
	if errors.As(err, &reply) {
		if status := reply.HTTPStatusCode(); status >= 500 || status == http.StatusTooManyRequests || status == http.StatusRequestTimeout {
			return true
		}
	}
	netErr, _ := errors.AsType[net.Error](err)
	unreachable := errors.As(err, new(*smithyhttp.RequestSendError)) || errors.As(err, new(*net.OpError)) || os.IsTimeout(netErr) ||
		errors.Is(err, io.ErrUnexpectedEOF) || strings.Contains(err.Error(), "credential process timed out")
	return unreachable && !k.lastResort
}

// isLastResort reports whether the SDK asks EC2's metadata service only because nothing is
// configured. If that is unreachable, the machine probably has none.
func isLastResort(cfg aws.Config) bool {
	for _, source := range cfg.ConfigSources {
		if s, ok := source.(interface{ GetEC2IMDSEndpoint() (string, bool, error) }); ok {
			if _, found, _ := s.GetEC2IMDSEndpoint(); found {
				return false
			}
		}
	}
	return slices.Equal(cacheOf(cfg).ProviderSources(), []aws.CredentialSource{aws.CredentialSourceIMDS})
}
