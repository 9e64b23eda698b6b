package s3store

import (
	"cmp"
	"fmt"
	"net/http"
	"strings"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/httpcall"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
)

const notS3 = "check that the endpoint is the server's S3 API, and not its web console or a proxy's own page"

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
	switch r.Code {
	case "PermanentRedirect", "TemporaryRedirect", "AuthorizationHeaderMalformed", "IllegalLocationConstraintException", "InvalidRegion":
		if region != "" && region != b.region {
			return refused("the bucket is in the region %s, not %s; set region=%[1]s in the URL, or AWS_REGION", region, b.region)
		}
		return refused("%s; check the region, which is %s, the endpoint and the access key", said, b.region)
	case "NoSuchBucket", "InvalidBucketName":
		return refused("the bucket %s does not exist at %s; create it, or check its name", b.bucket, b.url.Host)
	case "InvalidAccessKeyId":
		return refused("%s does not know the access key; check the credentials and the endpoint", b.url.Host)
	case "SignatureDoesNotMatch":
		return refused("the secret key is wrong; check the credentials, and that no proxy changes the request's host or headers")
	case "ExpiredToken", "InvalidToken", "InvalidTokenId":
		if r.keys.CanExpire && r.Code == "ExpiredToken" {
			return storeutil.Temporary("the session token has expired; check the source of the credentials")
		}
		return refused("the session token is wrong or has expired; get new credentials")
	case "RequestTimeTooSkewed":
		return refused("this machine's clock is far from the server's; set both clocks")
	case "AccessDenied":
		return refused("%s; allow %s", said, b.rightFor(r.request))
	case "SlowDown":
		class := storeutil.ErrRefusedForNow
		if r.request.method != http.MethodGet && r.Status >= 500 {
			class = driver.ErrUnknown // some servers also say this of a write that reached too few disks
		}
		return r.WithRetry(fmt.Errorf("%w: the server is throttling requests (SlowDown); use longer TTLs or fewer waiters", class))
	case "RequestTimeout", "IncompleteBody":
		return storeutil.Temporary("%s", said)
	case "XMinioStorageFull", "XMinioAdminBucketQuotaExceeded", "QuotaExceeded":
		return storeutil.Full("%s; free some space, or raise the quota", said)
	}
	switch {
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

func (b *backend) rightFor(q request) string {
	objects := b.bucket + "/" + b.prefix + "*"
	switch {
	case q.query.Has("versioning"):
		return "s3:GetBucketVersioning on " + b.bucket
	case q.query.Has("lifecycle"):
		return "s3:GetLifecycleConfiguration on " + b.bucket
	case q.key == "":
		return "s3:ListBucket on " + b.bucket
	case q.method == http.MethodPut:
		return "s3:PutObject and s3:GetObject on " + objects
	case q.method == http.MethodDelete:
		return "s3:DeleteObject on " + objects
	}
	return "s3:GetObject on " + objects + ", and s3:ListBucket on the bucket, without which S3 denies the read of a key that does not exist yet"
}
