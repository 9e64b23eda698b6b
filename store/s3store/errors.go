package s3store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lazyregexp"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/internal/httpcall"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
)

const notS3 = "check that the endpoint is the server's S3 API, and not its web console or a proxy's own page"

const checkHeaders = "the parameters sse, sse_kms_key_id, acl, storage_class and tagging must have the values that the bucket demands"

var (
	errDenied = errors.New("access denied")

	aboutHeaders = lazyregexp.New(`(?i)kms|encrypt|\bacls?\b|storage.?class|\btag`)
	namedAction  = lazyregexp.New(`\b(s3|kms):[A-Z]\w+`) // Amazon S3 names it to callers in the same organization
)

func refused(format string, args ...any) error {
	return fmt.Errorf("%w: %s", driver.ErrRefused, fmt.Sprintf(format, args...))
}

// explain returns the error for a reply that reports a failure.
func (b *backend) explain(r *reply) error {
	said := strings.Trim(r.Code+": "+r.Message, ": ")
	if token := r.keys.SessionToken; token != "" {
		said = strings.ReplaceAll(said, token, "…")
	}
	said = httpcall.Text(said)
	region := httpcall.Text(cmp.Or(r.Header.Get("X-Amz-Bucket-Region"), r.Region))
	badKeys := refused
	if b.keys.accepted.Load() { // New ones may be on their way.
		badKeys = storeutil.Temporary
	}
	switch r.Code {
	case "PermanentRedirect", "TemporaryRedirect", "AuthorizationHeaderMalformed", "IllegalLocationConstraintException", "InvalidRegion":
		if region != "" && region != b.region {
			return refused("the bucket is in the region %s, not %s; set region=%[1]s in the URL, or AWS_REGION", region, b.region)
		}
		return refused("%s; check the region, which is %s, the endpoint and the access key", said, b.region)
	case "NoSuchBucket", "InvalidBucketName":
		return refused("the bucket %s does not exist at %s; check its name and the endpoint, or create it if no client uses it yet", b.bucket, b.url.Host)
	case "InvalidAccessKeyId":
		return badKeys("%s does not know the access key; check the credentials and the endpoint", b.url.Host)
	case "SignatureDoesNotMatch":
		return badKeys("the secret key is wrong; check the credentials, and that no proxy changes the request's host or headers")
	case "ExpiredToken", "InvalidToken", "InvalidTokenId":
		if r.keys.CanExpire && r.Code == "ExpiredToken" {
			return storeutil.Temporary("the session token has expired; check the source of the credentials")
		}
		return badKeys("the session token is wrong or has expired; get new credentials")
	case "RequestTimeTooSkewed":
		return refused("this machine's clock is far from the server's; set both clocks")
	case "AccessDenied":
		return lockerr.Matching(refused("%s; allow %s", said, b.rightFor(r)), errDenied)
	case "SlowDown":
		class := storeutil.ErrRefusedForNow
		if r.request.method != http.MethodGet && r.Status >= 500 {
			class = driver.ErrUnknown // some servers also say this of a write that reached too few disks
		}
		return r.WithRetry(fmt.Errorf("%w: the server is throttling requests (SlowDown); use longer TTLs or fewer waiters", class))
	case "NoSuchKey":
		if r.request.key == "" {
			return refused("the server takes the bucket for an object; if the endpoint has the real bucket, move it and any folders after it to s3://BUCKET[/FOLDERS]/%s/%s, which keeps the locks",
				b.bucket, strings.ReplaceAll(url.PathEscape(b.prefix), "%2F", "/"))
		}
	case "RequestTimeout", "IncompleteBody":
		return storeutil.Temporary("%s", said)
	case "XMinioStorageFull", "XMinioAdminBucketQuotaExceeded", "QuotaExceeded":
		return storeutil.Full("%s; free some space, or raise the quota", said)
	}
	switch {
	case r.request.method == http.MethodPut && (r.Status == http.StatusBadRequest || r.Status == http.StatusNotFound || r.Status == http.StatusNotImplemented) && aboutHeaders().MatchString(said):
		return refused("%s; %s", said, checkHeaders)
	case r.Status == http.StatusNotImplemented || r.Code == "NotImplemented":
		cause := "the server lacks a feature (" + cmp.Or(said, "HTTP 501") + ")"
		if r.request.method == http.MethodPut {
			return unusable(cause)
		}
		return refused("%s", cause)
	case r.Code == "" && r.Status >= http.StatusUnauthorized && r.Status <= http.StatusMethodNotAllowed:
		return fmt.Errorf("%w; %s", r.Err(""), notS3)
	}
	return r.Err(said)
}

// explainDeniedRead finds out which of two rights is missing.
func (b *backend) explainDeniedRead(ctx context.Context, r *reply) error {
	if !namedAction().MatchString(r.Message) {
		list, err := b.send(ctx, request{method: http.MethodGet, query: url.Values{"list-type": {"2"}, "max-keys": {"1"}}})
		if err == nil && list.Code == "AccessDenied" {
			return b.explain(list)
		}
	}
	return b.explain(r)
}

func (b *backend) rightFor(r *reply) string {
	q, named := r.request, namedAction().FindString(r.Message)
	on := " on " + b.bucket + "/" + q.key
	if strings.HasPrefix(q.key, b.prefix+checksFolder) {
		on = " on " + b.bucket + "/" + b.prefix + checksFolder + "*"
	}
	on += ", as in the policy from holdfast init --print"
	switch {
	case strings.HasPrefix(named, "kms:"):
		return named + " on the KMS key, for which locks need both kms:GenerateDataKey and kms:Decrypt"
	case q.query.Has("versioning"):
		return "s3:GetBucketVersioning on " + b.bucket
	case q.query.Has("lifecycle"):
		return "s3:GetLifecycleConfiguration on " + b.bucket
	case q.key == "", named == "s3:ListBucket":
		return "s3:ListBucket on " + b.bucket + ", without which S3 also denies the read of a key that does not exist yet"
	case q.method == http.MethodPut:
		return cmp.Or(named, strings.Join(b.object.writeActions(), " and ")) + on + "; if that is allowed, " + checkHeaders
	case q.method == http.MethodDelete:
		return "s3:DeleteObject" + on
	}
	return "s3:GetObject" + on
}
