package s3store

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"syscall"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/urlfile"
	"github.com/holdfast-go/holdfast/internal/usertext"
	"github.com/holdfast-go/holdfast/store/internal/httpcall"
)

// A keyring has the keys of the URL, or else those of the SDK.
type keyring struct {
	accessKey string
	secret    *urlfile.Password

	cache  *aws.CredentialsCache
	worked atomic.Bool // the cache has returned keys before
}

func newKeyring(cfg aws.Config, s *settings) *keyring {
	if s.accessKey != "" {
		return &keyring{accessKey: s.accessKey, secret: s.conn.Password}
	}
	cache, ok := cfg.Credentials.(*aws.CredentialsCache)
	if !ok {
		cache = aws.NewCredentialsCache(cfg.Credentials)
	}
	return &keyring{cache: cache}
}

// candidates returns the keys to try, in order. There is usually one.
func (k *keyring) candidates(ctx context.Context) (list []aws.Credentials, err error) {
	if k.secret != nil {
		for _, secret := range k.secret.Candidates() {
			list = append(list, aws.Credentials{AccessKeyID: k.accessKey, SecretAccessKey: secret})
		}
		return list, nil
	}
	c, err := k.cache.Retrieve(ctx)
	// A program that reaps orphans, as the command does, can take a credential_process's exit status.
	for tries := 0; errors.Is(err, syscall.ECHILD) && tries < 10; tries++ {
		c, err = k.cache.Retrieve(ctx)
	}
	if err != nil {
		return nil, k.explain(ctx, err)
	}
	k.worked.Store(true)
	c.AccessKeyID, c.SessionToken = usertext.Value(c.AccessKeyID), usertext.Value(c.SessionToken)
	clean := c
	if clean.SecretAccessKey = usertext.Value(c.SecretAccessKey); clean.SecretAccessKey != c.SecretAccessKey {
		list = append(list, clean)
	}
	return append(list, c), nil
}

func (k *keyring) explain(ctx context.Context, err error) error {
	const remedy = "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or check the profile or the machine's role"
	if ctx.Err() != nil {
		return fmt.Errorf("%w: no AWS credentials yet: %w; %s", driver.ErrUnavailable, ctx.Err(), remedy)
	}
	cause := strings.TrimPrefix(err.Error(), "failed to refresh cached credentials, ")
	if strings.Contains(cause, "process output:") { // the SDK quotes that output, with its secrets
		cause = "the output of credential_process is not the expected JSON"
	}
	class := driver.ErrRefused
	if k.worked.Load() {
		class = driver.ErrUnavailable
	}
	return fmt.Errorf("%w: no AWS credentials: %s; %s", class, httpcall.Text(cause), remedy)
}

// answered takes note of the server's reply to a request that was signed with c.
func (k *keyring) answered(c aws.Credentials, r *reply) {
	switch {
	case k.secret != nil && (r.OK() || r.absent()):
		k.secret.Accepted(c.SecretAccessKey)
	case k.cache != nil && r.Code == "ExpiredToken":
		// The gentler InvalidateCredentials does nothing for some providers.
		k.cache.Invalidate()
	}
}
