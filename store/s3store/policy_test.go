package s3store

import (
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
)

func TestPolicyFollowsTheURL(t *testing.T) {
	for url, want := range map[string]string{
		"s3://b":                        `"arn:aws:s3:::b/locks/*"`,
		"s3://b/a%2A?region=cn-north-1": `"arn:aws-cn:s3:::b/a${*}/values/*"`,
		"s3://b?sse_kms_key_id=k":       `"arn:aws:kms:*:*:key/k"`,
		"s3://b?sse_kms_key_id=alias/k": `"kms:ResourceAliases": "alias/k"`,
		"s3://b?tagging=a=b":            `"s3:PutObjectTagging"`,
	} {
		if got, err := Policy(url, nil); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, %v; want %s", url, got, err, want)
		}
	}
	_, err := Policy("s3://b", &PolicyOptions{Account: "*"})
	wantError(t, err, holdfast.ErrInvalid, "account")
	_, err = Policy("s3://b", &PolicyOptions{Locks: []string{""}})
	wantError(t, err, holdfast.ErrInvalid, "name")
}
