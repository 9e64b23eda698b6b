package s3store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/urlfile"
	"github.com/holdfast-go/holdfast/internal/usertext"
	"github.com/holdfast-go/holdfast/store/internal/httpcall"
)

// reloadPause keeps a lasting refusal from running a credential_process, or calling STS, for each request.
const reloadPause = time.Second

// A keyring has the keys of the URL, or else those of the SDK.
type keyring struct {
	accessKey string
	secret    *urlfile.Password

	source     *awsSource // nil if the program has supplied the credentials
	lastResort bool       // see isLastResort
	cache      atomic.Pointer[aws.CredentialsCache]
	accepted   atomic.Bool // the server has accepted a request

	mu       sync.Mutex
	next     *aws.CredentialsCache // replaces cache once it has given keys
	reloaded time.Time
}

func newKeyring(cfg aws.Config, s *settings) *keyring {
	if s.accessKey != "" {
		return &keyring{accessKey: s.accessKey, secret: s.conn.Password}
	}
	k := &keyring{source: s.source, lastResort: isLastResort(cfg)}
	k.cache.Store(cacheOf(cfg))
	return k
}

func cacheOf(cfg aws.Config) *aws.CredentialsCache {
	if cache, ok := cfg.Credentials.(*aws.CredentialsCache); ok {
		return cache
	}
	return aws.NewCredentialsCache(cfg.Credentials)
}

// candidates returns the keys to try, in order. There is usually one.
func (k *keyring) candidates(ctx context.Context) (list []aws.Credentials, err error) {
	if k.secret != nil {
		for _, secret := range k.secret.Candidates() {
			list = append(list, aws.Credentials{AccessKeyID: k.accessKey, SecretAccessKey: secret})
		}
		return list, nil
	}
	c, err := retrieve(ctx, k.cache.Load())
	if err != nil && k.accepted.Load() && k.reload(ctx) { // STS may have refused the keys that a role is assumed with.
		c, err = retrieve(ctx, k.cache.Load())
	}
	if err != nil {
		return nil, k.explain(ctx, err)
	}
	c.AccessKeyID, c.SessionToken = usertext.Value(c.AccessKeyID), usertext.Value(c.SessionToken)
	clean := c
	if clean.SecretAccessKey = usertext.Value(c.SecretAccessKey); clean.SecretAccessKey != c.SecretAccessKey {
		list = append(list, clean)
	}
	return append(list, c), nil
}

func retrieve(ctx context.Context, cache *aws.CredentialsCache) (aws.Credentials, error) {
	c, err := cache.Retrieve(ctx)
	// A program that reaps orphans, as the command does, can take a credential_process's exit status.
	for tries := 0; errors.Is(err, syscall.ECHILD) && tries < 10; tries++ {
		c, err = cache.Retrieve(ctx)
	}
	return c, err
}

func (k *keyring) explain(ctx context.Context, err error) error {
	const remedy = "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or check the profile or the machine's role"
	var files string
	if k.source != nil {
		files = k.source.files.unreadable()
	}
	if ctx.Err() != nil {
		return fmt.Errorf("%w: no AWS credentials yet: %w; %s", driver.ErrUnavailable, ctx.Err(), cmp.Or(files, remedy))
	}
	cause := strings.TrimPrefix(err.Error(), "failed to refresh cached credentials, ")
	switch {
	case strings.Contains(cause, "process output:"): // the SDK quotes that output, with its secrets
		cause = "the output of credential_process is not the expected JSON"
	case strings.Contains(cause, "IMDS"): // that is only the last place in which the SDK looks
		cause = cmp.Or(files, cause)
	}
	if k.sourceIsDown(err) {
		return fmt.Errorf("%w: no AWS credentials: %s; check the service that issues them", driver.ErrUnavailable, httpcall.Text(cause))
	}
	class := driver.ErrRefused
	if k.accepted.Load() {
		class = driver.ErrUnavailable
	}
	return fmt.Errorf("%w: no AWS credentials: %s; %s", class, httpcall.Text(cause), remedy)
}

// answered takes note of the server's reply, and reports whether other keys may get a better one.
func (k *keyring) answered(ctx context.Context, r *reply) (tryOthers bool) {
	switch {
	case r.OK() || r.absent():
		if k.accepted.Store(true); k.secret != nil {
			k.secret.Accepted(r.keys.SecretAccessKey)
		}
	case r.refusedKeys(), r.Code == "AccessDenied" && k.source != nil: // The second is also the reply to a revoked session.
		if k.secret == nil {
			k.reload(ctx)
		}
		return true
	}
	return false
}

// reload gets the keys again from wherever they came, and reports whether that worked.
func (k *keyring) reload(ctx context.Context) bool {
	next := k.nextCache(ctx)
	if next == nil {
		return false
	}
	_, err := retrieve(ctx, next)
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.next == next && ctx.Err() == nil { // Otherwise the SDK goes on, and a later request gets the result.
		if k.next, k.reloaded = nil, time.Now(); err == nil {
			k.cache.Store(next)
		}
	}
	return err == nil
}

func (k *keyring) nextCache(ctx context.Context) *aws.CredentialsCache {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.next != nil || time.Since(k.reloaded) < reloadPause || ctx.Err() != nil {
		return k.next
	}
	k.reloaded = time.Now()
	old := k.cache.Load()
	if k.source == nil {
		old.Invalidate() // The gentler InvalidateCredentials does nothing for some providers.
		k.next = old
		return old
	}
	// While a file is being rewritten, the SDK would fall back to the machine's role.
	if cfg, _, err := k.source.load(ctx); err == nil && (!isMachineRole(cacheOf(cfg)) || isMachineRole(old)) {
		k.next = cacheOf(cfg)
	}
	return k.next
}

func isMachineRole(c *aws.CredentialsCache) bool {
	sources := c.ProviderSources()
	return len(sources) == 1 && (sources[0] == aws.CredentialSourceIMDS || sources[0] == aws.CredentialSourceHTTP)
}
