package s3store

import (
	"cmp"
	"crypto/md5"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
)

// A hook may change a request, or answer it and return true.
type hook func(w http.ResponseWriter, r *http.Request) bool

// A fake is a small S3 server that checks signatures and conditions.
type fake struct {
	*httptest.Server
	mu      sync.Mutex
	hook    hook
	secret  string
	objects map[string][]byte
	methods []string
	lists   int    // not in methods, because a new record starts a sweep at random
	signer  string // the access key and region of the last request
}

func newFake(t *testing.T, h hook) *fake {
	f := &fake{hook: h, secret: secret, objects: map[string][]byte{}}
	f.Server = httptest.NewUnstartedServer(f)
	f.Config.ErrorLog = log.New(io.Discard, "", 0)
	t.Cleanup(f.Close)
	return f
}

func startFake(t *testing.T, h hook) *fake {
	f := newFake(t, h)
	f.Start()
	return f
}

func (f *fake) url() string { return "s3://bucket/app?endpoint=" + f.URL }

func (f *fake) locked(do func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	do()
}

// wantRequests compares the requests since its last call.
func (f *fake) wantRequests(t *testing.T, want string) {
	t.Helper()
	var got string
	f.locked(func() { got, f.methods = strings.Join(f.methods, " "), nil })
	if got != want {
		t.Errorf("the requests were %q, want %q", got, want)
	}
}

func fail(w http.ResponseWriter, status int, code string) bool {
	w.WriteHeader(status)
	fmt.Fprintf(w, "<Error><Code>%s</Code></Error>", code)
	return true
}

func etag(data []byte) string { return fmt.Sprintf(`"%x"`, md5.Sum(data)) }

func signedAt(r *http.Request) time.Time {
	at, _ := time.Parse("20060102T150405Z", r.Header.Get("X-Amz-Date"))
	return at
}

func (f *fake) verify(r *http.Request) bool {
	given := r.Header.Get("Authorization")
	fields := strings.FieldsFunc(given, func(r rune) bool { return strings.ContainsRune(" ,=/", r) })
	key, region, headers := fields[2], fields[4], fields[8]
	f.signer = key + " " + region
	again := r.Clone(r.Context())
	for name := range again.Header {
		if !strings.Contains(headers, strings.ToLower(name)) {
			again.Header.Del(name)
		}
	}
	err := v4.NewSigner().SignHTTP(r.Context(), aws.Credentials{AccessKeyID: key, SecretAccessKey: f.secret}, again,
		r.Header.Get("X-Amz-Content-Sha256"), "s3", region, signedAt(r))
	return err == nil && again.Header.Get("Authorization") == given
}

func (f *fake) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	f.mu.Lock()
	defer f.mu.Unlock()
	if r.URL.Query().Has("list-type") {
		f.lists++
	} else {
		f.methods = append(f.methods, r.Method)
	}
	if !f.verify(r) && fail(w, 403, "SignatureDoesNotMatch") || f.hook != nil && f.hook(w, r) {
		return
	}
	old, exists := f.objects[r.URL.Path]
	if _, set := w.Header()["Date"]; !set { // Amazon S3 rounds up, and has an old date for an absent key.
		shift := time.Second
		if !exists && r.Method == "GET" {
			shift = -900 * time.Millisecond
		}
		w.Header().Set("Date", time.Now().Add(shift).UTC().Format(http.TimeFormat))
	}
	switch match := r.Header.Get("If-Match"); {
	case r.URL.Query().Has("lifecycle"):
		fail(w, 404, "NoSuchLifecycleConfiguration")
	case r.URL.Query().Has("versioning"):
		io.WriteString(w, "<VersioningConfiguration/>")
	case !exists && (match != "" || r.Method == "GET"):
		fail(w, 404, "NoSuchKey")
	case exists && (r.Header.Get("If-None-Match") == "*" || cmp.Or(match, etag(old)) != etag(old)):
		fail(w, 412, "PreconditionFailed")
	case r.Method == "GET":
		w.Header().Set("ETag", etag(old))
		w.Write(old)
	case r.Method == "PUT":
		f.objects[r.URL.Path] = body
		w.Header().Set("ETag", etag(body))
	default:
		delete(f.objects, r.URL.Path)
	}
}

// ignoring drops a header from the requests with a method and a part of a path.
func ignoring(header, method, part string) hook {
	return func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Method == method && strings.Contains(r.URL.Path, part) {
			r.Header.Del(header)
		}
		return false
	}
}

func failing(method, part string, status int, code string) hook {
	return func(w http.ResponseWriter, r *http.Request) bool {
		w.Header().Set("X-Amz-Bucket-Region", "eu-west-1")
		return r.Method == method && strings.Contains(r.RequestURI, part) && fail(w, status, code)
	}
}

// saying refuses all writes with a message.
func saying(status int, code, message string) hook {
	return func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method == "PUT" {
			http.Error(w, "<Error><Code>"+code+"</Code><Message>"+message+"</Message></Error>", status)
		}
		return r.Method == "PUT"
	}
}

// answering takes pairs of a part of a URL and the body of its reply.
func answering(pairs ...string) hook {
	return func(w http.ResponseWriter, r *http.Request) bool {
		for i := 0; i < len(pairs); i += 2 {
			if strings.Contains(r.RequestURI, pairs[i]) {
				io.WriteString(w, pairs[i+1])
				return true
			}
		}
		return false
	}
}
