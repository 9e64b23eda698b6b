// Package s3test runs real S3 servers for tests: MinIO, SeaweedFS and Ceph.
//
// The programs are minio, weed and radosgw, or those that the environment variables
// HOLDFAST_MINIO_SERVER, HOLDFAST_SEAWEEDFS_SERVER and HOLDFAST_CEPH_SERVER name.
package s3test

import (
	"cmp"
	"context"
	"crypto/md5"
	"crypto/sha256"
	"encoding/base64"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// These are the same on every server.
const (
	User   = "app"    // an access key with all rights
	Reader = "reader" // on SeaweedFS, an access key that may only read and list
	Guest  = "guest"  // on Ceph, a user and access key without any rights
	KMSKey = "locks"  // on MinIO, the name of a key for encryption
	Bucket = "bucket"
	Region = "us-east-1"
)

// Options configures a server. The zero value is MinIO, which starts much faster.
type Options struct {
	SeaweedFS, Ceph bool
	TLS             bool   // only for MinIO
	Password        string // the secret key of all users, with at least 8 characters
}

// A Server is one process, whose data survives Kill.
type Server struct {
	servertest.Node
	servertest.Certificates // set if Options.TLS is

	endpoint       string
	client         *http.Client
	addr, password string
	process        *servertest.Process
}

// Start starts a server and waits until it accepts writes. It is killed when the test ends.
func Start(tb testing.TB, o Options) *Server {
	tb.Helper()
	s := &Server{addr: servertest.Addr(tb), password: cmp.Or(o.Password, "dummy-secret")}
	p := &servertest.Process{Dir: servertest.Dir(tb), Ready: s.ready}
	p.Env = []string{"HOME=" + p.Dir, "AWS_EC2_METADATA_DISABLED=true"}
	switch {
	case o.SeaweedFS:
		s.seaweedFS(tb, p)
	case o.Ceph:
		s.ceph(tb, p)
	default:
		s.minIO(tb, p)
	}
	s.endpoint, s.client = "http://"+s.addr, http.DefaultClient
	if o.TLS {
		s.requireTLS(tb, p)
	}
	s.Node, s.process = servertest.StartNode(tb, s.addr, p), p
	return s
}

var shared = servertest.Once(func(tb testing.TB) *Server { return Start(tb, Options{}) })

// Shared returns a default server that all tests in the process share. Tests must not kill or
// freeze it.
func Shared(tb testing.TB) *Server {
	tb.Helper()
	return shared(tb)
}

func (s *Server) minIO(tb testing.TB, p *servertest.Process) {
	p.Path = servertest.Program(tb, "HOLDFAST_MINIO_SERVER", "minio")
	p.Args = []string{"server", "--quiet", "--address", s.addr, "data"}
	p.Env = append(p.Env, "MINIO_UPDATE=off", "MINIO_BROWSER=off", "MINIO_SITE_REGION="+Region,
		"MINIO_ROOT_USER="+User, "MINIO_ROOT_PASSWORD="+s.password,
		"MINIO_KMS_SECRET_KEY="+KMSKey+":"+base64.StdEncoding.EncodeToString(make([]byte, 32)))
}

func (s *Server) requireTLS(tb testing.TB, p *servertest.Process) {
	s.Certificates = servertest.NewCertificates(tb, servertest.Dir(tb))
	config, err := s.TLSConfig()
	servertest.Check(tb, errors.Join(err, os.Link(s.CertFile(), s.Dir+"/public.crt"), os.Link(s.KeyFile(), s.Dir+"/private.key")))
	p.Args = append(p.Args, "--certs-dir", s.Dir)
	s.endpoint, s.client = "https://"+s.addr, &http.Client{Transport: &http.Transport{TLSClientConfig: config}}
}

// SetPassword restarts MinIO with another secret key.
func (s *Server) SetPassword(password string) {
	s.password, s.process.Env = password, append(s.process.Env, "MINIO_ROOT_PASSWORD="+password)
	s.Restart()
}

// KeysFor returns the variables with temporary keys of MinIO that have only the rights in a policy.
func (s *Server) KeysFor(tb testing.TB, policy string) map[string]string {
	tb.Helper()
	form := url.Values{"Action": {"AssumeRole"}, "Version": {"2011-06-15"}, "Policy": {strings.Join(strings.Fields(policy), "")}} // at most 2 KiB
	var reply struct {
		Keys struct{ AccessKeyId, SecretAccessKey, SessionToken string } `xml:"AssumeRoleResult>Credentials"`
	}
	servertest.Check(tb, xml.Unmarshal([]byte(s.Do(tb, http.MethodPost, "", form.Encode())), &reply))
	return map[string]string{
		"AWS_ACCESS_KEY_ID": reply.Keys.AccessKeyId, "AWS_SECRET_ACCESS_KEY": reply.Keys.SecretAccessKey, "AWS_SESSION_TOKEN": reply.Keys.SessionToken,
	}
}

func (s *Server) seaweedFS(tb testing.TB, p *servertest.Process) {
	const identity = `{"name": %[1]q, "credentials": [{"accessKey": %[1]q, "secretKey": %q}], "actions": [%s]}`
	users := servertest.WriteFile(tb, p.Dir, "users.json", `{"identities": [`,
		fmt.Sprintf(identity, User, s.password, `"Admin"`), ",", fmt.Sprintf(identity, Reader, s.password, `"Read", "List"`), "]}")
	p.Path = servertest.Program(tb, "HOLDFAST_SEAWEEDFS_SERVER", "weed")
	p.Args = []string{
		"-logtostderr", "server", "-dir=" + p.Dir, "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false",
		"-master.volumeSizeLimitMB=64", "-volume.max=100", "-filer.localSocket=" + p.Dir + "/filer.sock",
		"-s3", "-s3.config=" + users, "-s3.localSocket=" + p.Dir + "/s3.sock", "-s3.port.iceberg=0", "-s3.port=" + servertest.Port(s.addr),
	}
	for _, flag := range []string{"s3.port.grpc", "master.port", "master.port.grpc", "volume.port", "volume.port.grpc", "filer.port", "filer.port.grpc"} {
		p.Args = append(p.Args, "-"+flag+"="+servertest.Port(servertest.Addr(tb)))
	}
}

func (s *Server) ready() error {
	if _, err := s.send(http.MethodPut, Bucket, ""); err != nil && !strings.Contains(err.Error(), "BucketAlready") {
		return err
	}
	for range 2 { // a new SeaweedFS takes one write, and then blocks for 15 s
		if _, err := s.send(http.MethodPut, Bucket+"/ready", "yes"); err != nil {
			return err
		}
	}
	return nil
}

// URL returns the URL of a new, empty prefix. It is complete, so the store consults none of the
// machine's AWS settings.
func (s *Server) URL(testing.TB) string {
	u := fmt.Sprintf("s3://%s@%s/%s?region=%s&endpoint=%s", url.UserPassword(User, s.password), Bucket, servertest.Name(), Region, s.endpoint)
	if s.Dir != "" {
		u += "&tls_ca=" + s.CAFile()
	}
	return u
}

// Do sends a request that must succeed, for a path such as "bucket/key", and returns the reply.
func (s *Server) Do(tb testing.TB, method, path, body string) string {
	tb.Helper()
	reply, err := s.send(method, path, body)
	servertest.Check(tb, err)
	return reply
}

func (s *Server) send(method, path, body string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, s.endpoint+"/"+path, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	req.Close = true
	hash, sum := fmt.Sprintf("%x", sha256.Sum256([]byte(body))), md5.Sum([]byte(body))
	req.Header.Set("X-Amz-Content-Sha256", hash)
	req.Header.Set("Content-Md5", base64.StdEncoding.EncodeToString(sum[:]))
	service := "s3"
	if path == "" {
		service = "sts"
		req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	keys := aws.Credentials{AccessKeyID: User, SecretAccessKey: s.password}
	if err := v4.NewSigner().SignHTTP(ctx, keys, req, hash, service, Region, time.Now()); err != nil {
		return "", err
	}
	resp, err := s.client.Do(req)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	reply, err := io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode/100 != 2 {
		err = fmt.Errorf("%s %s: %s: %s", method, path, resp.Status, reply)
	}
	return string(reply), err
}
