package s3store

import (
	"bytes"
	"cmp"
	"context"
	"crypto/fips140"
	"crypto/md5"
	"crypto/sha256"
	"encoding/base64"
	"encoding/xml"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/aws/smithy-go/encoding/httpbinding"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/internal/httpcall"
)

// maxReply is more than any record or page of a listing.
const maxReply = 2 << 20

// maxCandidates is more than the readings of one secret, and those that worked before.
const maxCandidates = 8

// A request is for an object, or without a key for the bucket.
type request struct {
	method, key string
	query       url.Values
	version     string // the ETag that the object must have; a PUT without one must create it
	quote       string // stands around the version
	body        []byte
}

// send returns the server's reply, whatever its status.
func (b *backend) send(ctx context.Context, q request) (r *reply, err error) {
	if deadline, ok := ctx.Deadline(); ok && time.Until(deadline) <= b.timeout {
		return b.sendRepeatedly(ctx, q) // the caller explains its own limit
	}
	err = lockerr.Request(b.timeout).Do(ctx, func(ctx context.Context) error {
		r, err = b.sendRepeatedly(ctx, q)
		return err
	})
	if q.method == http.MethodGet {
		err = lockerr.ForRead(err)
	}
	return r, err
}

// sendRepeatedly repeats a request after a routine failure. MinIO closes the connection without
// notice after a write whose condition did not hold, Ceph gives the loser of a race a 500, and
// Amazon S3 expects a few retries after a 500 or 503.
func (b *backend) sendRepeatedly(ctx context.Context, q request) (*reply, error) {
	first, firstErr := b.sendWithKeys(ctx, q)
	r, err := first, firstErr
	for tries, failures := 0, 0; tries < 20; tries++ {
		if !errors.Is(err, httpcall.ErrReused) {
			if failures++; err != nil || !r.awaitRetry(ctx, failures) {
				break
			}
		}
		r, err = b.sendWithKeys(ctx, q)
	}
	// A failure of the repetition says nothing about the first write.
	if q.method != http.MethodGet && !errors.Is(err, driver.ErrUnknown) && (err != nil || !r.OK() && !r.unmet()) {
		return first, firstErr
	}
	return r, err
}

// awaitRetry reports whether a quick retry is due, after its delay. Longer waits are the engine's.
func (r *reply) awaitRetry(ctx context.Context, failures int) bool {
	const maxRetries, minTimeLeft = 4, 200 * time.Millisecond
	delay := rand.N(10 * time.Millisecond << failures)
	deadline, limited := ctx.Deadline()
	if r.Status != http.StatusInternalServerError && r.Status != http.StatusServiceUnavailable || r.Header.Get("Retry-After") != "" ||
		failures > maxRetries || limited && time.Until(deadline) < delay+minTimeLeft {
		return false
	}
	return backoff.Sleep(ctx, delay)
}

// sendWithKeys repeats a request whose signature was refused, and which therefore had no effect.
func (b *backend) sendWithKeys(ctx context.Context, q request) (r *reply, _ error) {
	var tried []aws.Credentials
	for range maxCandidates {
		candidates, err := b.keys.candidates(ctx)
		if err != nil {
			return nil, err
		}
		i := slices.IndexFunc(candidates, func(c aws.Credentials) bool { return !slices.Contains(tried, c) })
		if i < 0 {
			break
		}
		c, previous := candidates[i], r
		tried = append(tried, c)
		r, err = b.sendSigned(ctx, q, c)
		if err == nil && r.Code == "RequestTimeTooSkewed" && !r.Date.IsZero() {
			b.skew.Store(int64(time.Until(r.Date)))
			r, err = b.sendSigned(ctx, q, c)
		}
		if err != nil || !b.keys.answered(ctx, r) {
			return r, err
		}
		if previous != nil && r.Code == "SignatureDoesNotMatch" {
			r = previous // A wrong reading of the secret says less than the reply to the right one.
		}
	}
	return r, nil
}

func (b *backend) sendSigned(ctx context.Context, q request, c aws.Credentials) (*reply, error) {
	u := *b.url
	if q.key != "" {
		u.Path += "/" + q.key
	}
	u.Path = cmp.Or(u.Path, "/")
	u.RawPath, u.RawQuery = httpbinding.EscapePath(u.Path, false), q.query.Encode()
	req, err := http.NewRequestWithContext(ctx, q.method, u.String(), bytes.NewReader(q.body))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", driver.ErrUnavailable, err)
	}
	// The condition is signed, so that a proxy cannot drop it unnoticed.
	if q.version != "" {
		req.Header.Set("If-Match", q.quote+q.version+q.quote)
	} else if q.method == http.MethodPut {
		req.Header.Set("If-None-Match", "*")
	}
	if q.method == http.MethodPut {
		req.Header.Set("Content-Type", "application/json")
		req.Header.Set("Content-Md5", base64.StdEncoding.EncodeToString(checksum(q.body))) // Object Lock demands it
		b.object.addTo(req.Header)
	}
	if b.requesterPays {
		req.Header.Set("X-Amz-Request-Payer", "requester")
	}
	hash := fmt.Sprintf("%x", sha256.Sum256(q.body))
	req.Header.Set("X-Amz-Content-Sha256", hash)
	// A signer caches by access key, so one that is kept would miss a new secret.
	signer := v4.NewSigner(func(o *v4.SignerOptions) { o.DisableURIPathEscaping = true })
	if err := signer.SignHTTP(ctx, c, req, hash, "s3", b.region, time.Now().Add(time.Duration(b.skew.Load()))); err != nil {
		return nil, fmt.Errorf("%w: %w", driver.ErrUnavailable, err)
	}
	req.Header.Set("Accept-Encoding", "identity") // a proxy that compresses changes the ETag
	req.Header.Set("Cache-Control", "no-cache")
	req.Header.Set("User-Agent", "holdfast")
	raw, err := b.client.Do(req, maxReply)
	if err != nil {
		return nil, err
	}
	r := &reply{Reply: raw, request: q, keys: c}
	if !r.OK() {
		_ = xml.Unmarshal(r.Body, &r.failure) // a proxy's page leaves it empty
	}
	return r, nil
}

// checksum returns the MD5 of data. No security depends on it, so a strict FIPS mode need not stop it.
func checksum(data []byte) []byte {
	var sum [md5.Size]byte
	fips140.WithoutEnforcement(func() { sum = md5.Sum(data) })
	return sum[:]
}

// A reply is the server's answer to a request.
type reply struct {
	*httpcall.Reply
	failure
	request request
	keys    aws.Credentials
}

// A failure is the body of an error.
type failure struct{ Code, Message, Region string }

// absent is false for the 404 of a missing bucket, or of a server that is not S3.
func (r *reply) absent() bool { return r.Status == http.StatusNotFound && r.Code == "NoSuchKey" }

// refusedKeys reports whether the server did not accept the credentials.
func (r *reply) refusedKeys() bool {
	return slices.Contains([]string{"InvalidAccessKeyId", "SignatureDoesNotMatch", "ExpiredToken", "InvalidToken", "InvalidTokenId", "TokenRefreshRequired"}, r.Code) ||
		r.Status == http.StatusUnauthorized && r.Code != ""
}

// unmet reports whether the server found that a write's condition did not hold.
func (r *reply) unmet() bool {
	return r.Status == http.StatusPreconditionFailed || r.absent() && r.request.version != ""
}

// raced reports whether the server gave up on a write because of a concurrent one.
func (r *reply) raced() bool {
	return r.Status == http.StatusConflict && (r.Code == "ConditionalRequestConflict" || r.Code == "OperationAborted" || r.Code == "ConcurrentModification")
}
