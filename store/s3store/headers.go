package s3store

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// ObjectOptions has the settings that a bucket's policy may demand of each write. They have
// the values of the AWS command's options. An empty one leaves the choice to the bucket.
type ObjectOptions struct {
	SSE          string // server-side encryption: "AES256", "aws:kms" or "aws:kms:dsse"
	KMSKeyID     string // the ID, alias or ARN of a key; SSE then defaults to "aws:kms"
	ACL          string // such as "bucket-owner-full-control"
	StorageClass string // such as "INTELLIGENT_TIERING"
	Tagging      string // such as "team=shop&data=internal"
}

// byParam maps the URL's parameters to the fields of o.
func (o *ObjectOptions) byParam() map[string]*string {
	return map[string]*string{"sse": &o.SSE, "sse_kms_key_id": &o.KMSKeyID, "acl": &o.ACL, "storage_class": &o.StorageClass, "tagging": &o.Tagging}
}

func (o ObjectOptions) check() error {
	for name, value := range o.byParam() {
		if strings.ContainsFunc(*value, func(r rune) bool { return r < ' ' || r > '~' }) {
			return lockerr.Invalid("the setting %s has a control character, or one outside ASCII; correct it", name)
		}
	}
	switch {
	case !slices.Contains([]string{"", "AES256", "aws:kms", "aws:kms:dsse"}, o.SSE):
		return lockerr.Invalid("the setting sse must be AES256, aws:kms or aws:kms:dsse")
	case o.SSE == "AES256" && o.KMSKeyID != "":
		return lockerr.Invalid("AES256 uses no KMS key; set sse to aws:kms")
	case strings.EqualFold(o.StorageClass, "GLACIER"), strings.EqualFold(o.StorageClass, "DEEP_ARCHIVE"):
		return lockerr.Invalid("an archived lock cannot be read; set storage_class to a class such as STANDARD")
	}
	return nil
}

// addTo sets the headers of a write.
func (o ObjectOptions) addTo(h http.Header) {
	if o.KMSKeyID != "" {
		o.SSE = cmp.Or(o.SSE, "aws:kms")
	}
	for name, value := range map[string]string{
		"X-Amz-Server-Side-Encryption": o.SSE, "X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id": o.KMSKeyID,
		"X-Amz-Acl": o.ACL, "X-Amz-Storage-Class": o.StorageClass, "X-Amz-Tagging": o.Tagging,
	} {
		if value != "" {
			h.Set(name, value)
		}
	}
}

func (o ObjectOptions) tags() url.Values {
	tags, _ := url.ParseQuery(o.Tagging) // The server refuses malformed ones.
	return tags
}
