package workloads

import (
	"context"
	"crypto/sha256"
	"fmt"
	"net/http"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/s3store"
	"github.com/holdfast-go/holdfast/store/s3store/s3test"
)

const s3Secret = "dummy-secret"

var s3Store = Store{Name: "s3", Title: "S3 (MinIO)", start: func(tb testing.TB) deployment {
	s := s3test.Start(tb, s3test.Options{Password: s3Secret})
	about, err := exec.Command(servertest.Program(tb, "HOLDFAST_MINIO_SERVER", "minio"), "--version").Output()
	servertest.Check(tb, err)
	version := regexp.MustCompile(`\d{4}-\d\d-\d\d`).Find(about)
	return deployment{url: s.URL, version: "MinIO " + string(version), rig: func(t *trial) writeRig { return s3Rig(t, "http://"+s.Addr()) }}
}}

func s3Rig(t *trial, endpoint string) writeRig {
	transport, keys := new(countingTransport), aws.Credentials{AccessKeyID: s3test.User, SecretAccessKey: s3Secret}
	t.Cleanup(transport.CloseIdleConnections)
	prefix := servertest.Name()
	client, err := s3store.New(aws.Config{
		Region: s3test.Region, BaseEndpoint: &endpoint, HTTPClient: &http.Client{Transport: transport},
		Credentials: aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) { return keys, nil }),
	}, s3test.Bucket, &s3store.Options{Prefix: prefix})
	t.check(err)
	signer, condition, etag := v4.NewSigner(), "If-None-Match", "*"
	return writeRig{client, func(holder string) {
		r, err := http.NewRequestWithContext(t.ctx, http.MethodPut, endpoint+"/"+s3test.Bucket+"/"+prefix+"/bare", strings.NewReader(holder))
		t.check(err)
		hash := fmt.Sprintf("%x", sha256.Sum256([]byte(holder)))
		r.Header.Set("X-Amz-Content-Sha256", hash)
		r.Header.Set(condition, etag)
		t.check(signer.SignHTTP(t.ctx, keys, r, hash, "s3", s3test.Region, time.Now()))
		header, _, err := transport.send(r)
		t.check(err)
		condition, etag = "If-Match", header.Get("ETag")
	}, &transport.requests}
}
