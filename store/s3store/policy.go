package s3store

import (
	"cmp"
	"encoding/json"
	"os"
	"strings"

	"github.com/holdfast-go/holdfast/internal/lazyregexp"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
	"github.com/holdfast-go/holdfast/store/kvstore"
)

// PolicyOptions configures [Policy]. A nil *PolicyOptions selects the defaults.
type PolicyOptions struct {
	// Account makes the result a bucket policy for this ARN, AWS account ID or user of Ceph.
	// Without one, the result is a policy to attach to a user or role.
	Account string

	// Locks limits all changes to the locks, elections, jobs and latches with these names.
	Locks []string
}

type statement struct {
	Sid, Effect      string
	Principal        map[string]string `json:",omitempty"`
	Action, Resource []string
	Condition        map[string]map[string]string `json:",omitempty"`
}

// Policy returns, as JSON, the rights that the store at url needs. It sends no request. Locks
// work without the statements whose Sid starts with "Optional".
func Policy(url string, o *PolicyOptions) (string, error) {
	o = cmp.Or(o, &PolicyOptions{})
	s, err := parseURL(url, os.Getenv)
	if err = cmp.Or(err, storeutil.CheckNames(o.Locks)); err != nil {
		return "", err
	}
	arn := "arn:" + partition(cmp.Or(s.region, variable("AWS_REGION"), variable("AWS_DEFAULT_REGION")))
	principal, err := principalOf(arn, o.Account)
	if err != nil {
		return "", err
	}
	if principal["AWS"] != o.Account && cmp.Or(s.endpoint, variable("AWS_ENDPOINT_URL_S3"), variable("AWS_ENDPOINT_URL")) == "" {
		return "", lockerr.Invalid("on Amazon S3, the account must be an ARN or an ID of 12 digits; for a user of Ceph, put the endpoint in the URL")
	}
	list := s.bucketStatements(arn+":s3:::"+s.bucket, o.Locks)
	if s.Object.KMSKeyID != "" && principal == nil { // A bucket policy cannot grant rights on a key.
		list = append(list, keyStatement(arn, s.Object.KMSKeyID))
	}
	for i := range list {
		list[i].Effect, list[i].Principal = "Allow", principal
	}
	text, err := json.MarshalIndent(struct {
		Version   string
		Statement []statement
	}{"2012-10-17", list}, "", "  ")
	return string(text) + "\n", err
}

func (s *settings) bucketStatements(bucket string, locks []string) (list []statement) {
	allow := func(sid string, actions []string, resources ...string) {
		list = append(list, statement{Sid: sid, Action: actions, Resource: resources})
	}
	folder := bucket + "/" + strings.NewReplacer("*", "${*}", "?", "${?}", "$", "${$}").Replace(s.folder())
	checks, records := folder+checksFolder+"*", []string{folder + "locks/*", folder + "values/*"}
	write := append([]string{"s3:GetObject"}, s.Object.writeActions()...)
	if len(locks) == 0 {
		allow("Lock", write, append(records, checks)...)
		allow("OptionalCleanup", []string{"s3:DeleteObject"}, append(records, checks)...)
	} else {
		named := []string{checks}
		for _, name := range locks {
			named = append(named, folder+relativeKey(kvstore.Locks, name), folder+relativeKey(kvstore.Values, name))
		}
		allow("Lock", write, named...)
		allow("OptionalListing", []string{"s3:GetObject"}, records...)
		allow("OptionalTestLocks", write, folder+"locks/holdfast_doctor*")
	}
	allow("TellAbsentFromDenied", []string{"s3:ListBucket"}, bucket)
	allow("OptionalDoctor", []string{"s3:GetBucketVersioning", "s3:GetLifecycleConfiguration", "s3:GetBucketObjectLockConfiguration"}, bucket)
	return list
}

func (o ObjectOptions) writeActions() []string {
	actions := []string{"s3:PutObject"}
	if o.ACL != "" {
		actions = append(actions, "s3:PutObjectAcl")
	}
	if o.Tagging != "" {
		actions = append(actions, "s3:PutObjectTagging")
	}
	return actions
}

func keyStatement(arn, key string) statement {
	s := statement{Sid: "Encrypt", Action: []string{"kms:GenerateDataKey", "kms:Decrypt"}, Resource: []string{key}}
	if i := strings.Index(key, "alias/"); i >= 0 {
		s.Resource[0] = arn + ":kms:*:*:key/*"
		s.Condition = map[string]map[string]string{"ForAnyValue:StringEquals": {"kms:ResourceAliases": key[i:]}}
	} else if !strings.HasPrefix(key, "arn:") {
		s.Resource[0] = arn + ":kms:*:*:key/" + key
	}
	return s
}

var (
	amazonAccount = lazyregexp.New(`^(\d{12}|arn:[\w-]+:(iam|sts)::[\w-]*:[\w+=,.@/:-]+)$`)
	cephUser      = lazyregexp.New(`^[\w.@-]+$`)
)

func principalOf(arn, account string) (map[string]string, error) {
	switch {
	case account == "":
		return nil, nil
	case amazonAccount().MatchString(account):
		return map[string]string{"AWS": account}, nil
	case cephUser().MatchString(account):
		return map[string]string{"AWS": arn + ":iam:::user/" + account}, nil
	}
	return nil, lockerr.Invalid("the account is malformed; give the ARN of a role or user, an AWS account ID, or a user of Ceph")
}

func partition(region string) string {
	for _, name := range []string{"cn", "us-gov", "eusc"} {
		if strings.HasPrefix(region, name+"-") {
			return "aws-" + name
		}
	}
	return "aws"
}
