package s3store

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/httpcall"
	"github.com/holdfast-go/holdfast/store/kvstore"
)

func TestRequestsAreThoseInTheDocs(t *testing.T) {
	f := startFake(t, nil)
	lease, err := open(t, f.url()).Mutex("held", &holdfast.MutexOptions{TTL: time.Hour}).TryLock(t.Context())
	must(t, err)
	defer lease.Unlock()
	f.wantRequests(t, "GET GET PUT PUT PUT PUT PUT PUT PUT") // the first client also creates the probe's object
	f.locked(func() {
		maps.DeleteFunc(f.objects, func(key string, _ []byte) bool { return strings.Contains(key, "update-") })
	}) // a second use costs a read
	c := open(t, f.url())
	f.wantRequests(t, "GET")
	wantError(t, cycle(t, c, "held"), holdfast.ErrHeld, "")
	f.wantRequests(t, "GET")
	for _, step := range [][2]string{{"a", "GET PUT PUT PUT PUT PUT PUT PUT"}, {"b", "GET PUT PUT"}, {"b", "PUT PUT"}} {
		must(t, cycle(t, c, step[0]))
		f.wantRequests(t, step[1])
	}
	must(t, cycle(t, open(t, f.url()), "a")) // the grant of a known name is itself an update
	f.wantRequests(t, "GET GET PUT PUT PUT PUT PUT")
	f.locked(func() {
		if f.lists > 2 {
			t.Errorf("%d listings, want at most one sweep for each client", f.lists)
		}
	})
}

func TestKeysAreFlatShortAndStable(t *testing.T) {
	b := backendAt(t, "s3://bucket/app/")
	if got := b.Key(kvstore.Locks, "abc"); got != "app/locks/abc.ba7816bf8f01cfea414140de5dae2223.json" {
		t.Errorf("the stored format has changed: %s", got)
	}
	seen := map[string]bool{}
	for _, name := range []string{"a/b", "a_b", "A_b", "..", "/", "锁", strings.Repeat("x", 1023), strings.Repeat("x", 1024)} {
		file := strings.ToLower(strings.TrimPrefix(b.Key(kvstore.Values, name), "app/values/"))
		if seen[file] || len(file) > 128 || !recordFile().MatchString(file) {
			t.Errorf("%q has the key %s", name, file)
		}
		seen[file] = true
	}
}

func TestServerThatIgnoresAConditionGrantsNothing(t *testing.T) {
	for _, header := range []string{"If-Match", "If-None-Match"} {
		f := startFake(t, ignoring(header, "PUT", ""))
		c := open(t, f.url())
		for range 2 {
			wantError(t, cycle(t, c, "a"), holdfast.ErrRefused, "ignores "+header)
		}
		f.locked(func() {
			if len(f.objects) != 1 {
				t.Errorf("the bucket has %q", f.objects)
			}
		})
	}
}

func TestProbeFindsTheFormOfETagThatWorks(t *testing.T) {
	for bare, want := range map[string]string{"checked": "", "ignored": "ignores If-Match", "refused": "refuses an update"} {
		f := startFake(t, func(w http.ResponseWriter, r *http.Request) bool {
			switch match := r.Header.Get("If-Match"); {
			case match == "":
			case match[0] == '"' || bare == "refused":
				return fail(w, 412, "PreconditionFailed")
			case bare == "ignored":
				r.Header.Del("If-Match")
			default:
				r.Header.Set("If-Match", `"`+match+`"`)
			}
			return false
		})
		c := open(t, f.url())
		for range 2 {
			if want == "" {
				must(t, cycle(t, c, "a"))
				continue
			}
			_, err := c.Mutex("a", nil).TryLock(t.Context())
			wantError(t, err, holdfast.ErrRefused, want)
		}
	}
}

func TestConcurrentWritesShareOneCheck(t *testing.T) {
	f := startFake(t, nil)
	b := backendAt(t, f.url())
	var wg sync.WaitGroup
	for i := range 10 {
		wg.Go(func() { create(t, b, fmt.Sprint(i)) })
	}
	wg.Wait()
	f.wantRequests(t, "PUT PUT PUT PUT PUT PUT"+strings.Repeat(" PUT", 10))
}

func TestFailedCheckIsNoVerdict(t *testing.T) {
	for class, h := range map[error]hook{
		driver.ErrUnknown:   failing("PUT", "checks", 500, "InternalError"),
		driver.ErrTemporary: failing("PUT", "checks", 409, "ConditionalRequestConflict"),
	} {
		f := startFake(t, h)
		b := backendAt(t, f.url())
		_, err := create(t, b, "a")
		wantError(t, err, class, "")
		f.locked(func() { f.hook, f.methods = nil, nil })
		_, err = create(t, b, "a")
		must(t, err)
		f.wantRequests(t, "PUT PUT PUT PUT PUT PUT PUT")
	}
}

func TestRecordsAreDeletedOnlyWhereThatIsSafe(t *testing.T) {
	for name, h := range map[string]hook{
		"safe":            nil,
		"deletes blindly": ignoring("If-Match", "DELETE", ""),
		"recreates":       ignoring("If-Match", "PUT", "absent"),
		"no right":        failing("DELETE", "", 403, "AccessDenied"),
		"not implemented": failing("DELETE", "", 501, "NotImplemented"),
	} {
		f := startFake(t, h)
		item, err := create(t, backendAt(t, f.url()), "a")
		must(t, err)
		for range 3 { // what one client leaves must not mislead the next
			if err := backendAt(t, f.url()).Delete(t.Context(), item); errors.Is(err, errors.ErrUnsupported) != (h != nil) {
				t.Errorf("%s: Delete returned %v", name, err)
			}
		}
		f.locked(func() {
			if _, kept := f.objects["/bucket/"+item.Key]; kept != (h != nil) || len(f.objects) > 5 {
				t.Errorf("%s: the bucket has %q", name, f.objects)
			}
		})
	}
}

func TestReleaseDoesNotRecreateADeletedLock(t *testing.T) {
	var f *fake
	f = startFake(t, func(_ http.ResponseWriter, r *http.Request) bool {
		if f.objects[r.URL.Path] == nil {
			r.Header.Del("If-Match")
		}
		return false
	})
	key := "/bucket/" + backendAt(t, f.url()).Key(kvstore.Locks, "a")
	for range 2 { // the second client finds the object of the first one's check
		lease, err := open(t, f.url()).Mutex("a", &holdfast.MutexOptions{TTL: time.Hour}).TryLock(t.Context())
		must(t, err)
		f.locked(func() { delete(f.objects, key) })
		wantError(t, lease.Unlock(), holdfast.ErrLost, "")
	}
}

func TestFailuresAreExplained(t *testing.T) {
	for _, tt := range []struct {
		hook  hook
		class error
		text  string
	}{
		{failing("GET", "", 301, "PermanentRedirect"), driver.ErrRefused, "set region=eu-west-1"},
		{failing("GET", "", 403, "AccessDenied"), driver.ErrRefused, "s3:ListBucket"},
		{failing("GET", "", 404, "NoSuchBucket"), driver.ErrRefused, "create it"},
		{failing("GET", "", 404, ""), driver.ErrRefused, "S3 API"},
		{failing("GET", "", 400, "ExpiredToken"), driver.ErrRefused, "get new credentials"},
		{failing("GET", "", 503, "SlowDown"), driver.ErrTemporary, "throttling"},
		{answering("", "<html>"), driver.ErrRefused, "web page"},
		{answering("", "{}"), driver.ErrRefused, "ETag"},
		{failing("PUT", "", 403, "AccessDenied"), driver.ErrRefused, "allow s3:PutObject on bucket/app/holdfast-checks/*"},
		{failing("PUT", "", 403, "AccessDenied"), driver.ErrRefused, "sse_kms_key_id"},
		{failing("GET", "/key", 403, "AccessDenied"), driver.ErrRefused, "allow s3:GetObject on bucket/key,"},
		{saying(403, "AccessDenied", "not authorized to perform: kms:GenerateDataKey"), driver.ErrRefused, "allow kms:GenerateDataKey on the KMS key"},
		{saying(501, "NotImplemented", "KMS is not configured"), driver.ErrRefused, "sse_kms_key_id"},
		{failing("PUT", "", 400, "NotImplemented"), driver.ErrRefused, "cannot keep locks"},
		{failing("PUT", "", 501, "NotImplemented"), driver.ErrRefused, "conditional writes"},
		{failing("PUT", "/locks/", 200, "InternalError"), driver.ErrUnknown, "ETag"},
		{failing("PUT", "/locks/", 409, "ConditionalRequestConflict"), kvstore.ErrConflict, ""},
		{failing("PUT", "/locks/", 429, "SlowDown"), driver.ErrTemporary, "throttling"},
		{failing("PUT", "/locks/", 503, "SlowDown"), driver.ErrUnknown, "throttling"},
		{failing("PUT", "/locks/", 499, "ClientDisconnected"), driver.ErrUnknown, "HTTP 499"},
		{failing("GET", "", 499, "ClientDisconnected"), driver.ErrTemporary, "HTTP 499"},
		{failing("PUT", "/locks/", 507, "XMinioStorageFull"), driver.ErrFull, "space"},
	} {
		b := backendAt(t, startFake(t, tt.hook).url())
		_, err := b.Get(t.Context(), "key")
		if err == nil {
			_, err = create(t, b, "a")
		}
		wantError(t, err, tt.class, tt.text)
	}
}

func TestWriteIsRepeatedOnAClosedConnection(t *testing.T) {
	for want, then := range map[error]hook{nil: nil, driver.ErrUnknown: failing("PUT", "", 403, "AccessDenied")} {
		f := startFake(t, nil)
		b := backendAt(t, f.url())
		must(t, b.matches(t.Context()))
		f.locked(func() {
			f.hook = func(http.ResponseWriter, *http.Request) bool {
				f.hook = then
				panic(http.ErrAbortHandler)
			}
		})
		if _, err := create(t, b, "a"); !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
	}
}

func TestOtherObjectsAreNotOverwritten(t *testing.T) {
	for _, content := range []string{"", "text", `{"some":"thing"}`, strings.Repeat(" ", maxReply+1)} {
		f := startFake(t, nil)
		key := backendAt(t, f.url()).Key(kvstore.Locks, "a")
		f.locked(func() { f.objects["/bucket/"+key] = []byte(content) })
		if err := cycle(t, open(t, f.url()), "a"); !errors.Is(err, driver.ErrKind) && !errors.Is(err, driver.ErrCorrupt) {
			t.Errorf("%.20q: got %v", content, err)
		}
		f.wantRequests(t, "GET GET")
	}
}

func TestSignaturesFollowTheServersClock(t *testing.T) {
	f := startFake(t, func(w http.ResponseWriter, r *http.Request) bool {
		now := time.Now().Add(time.Hour)
		w.Header().Set("Date", now.UTC().Format(http.TimeFormat))
		return now.Sub(signedAt(r)).Abs() > 15*time.Minute && fail(w, 403, "RequestTimeTooSkewed")
	})
	must(t, open(t, f.url()).Ping(t.Context()))
	f.wantRequests(t, "GET GET GET")
}

func TestListSkipsOtherObjectsAndCannotLoop(t *testing.T) {
	const file = "a." + wrongVersion + ".json"
	b := backendAt(t, startFake(t, answering("prefix=app%2Flocks%2F", `<ListBucketResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/">
		<IsTruncated>true</IsTruncated><NextContinuationToken>n+/=</NextContinuationToken>
		<Contents><Key>app/locks/notes.txt</Key></Contents>
		<Contents><Key>app%2Flocks%2F`+file+`</Key><ETag>&quot;v&quot;</ETag><LastModified>2020-01-02T03:04:05.000Z</LastModified></Contents>
		</ListBucketResult>`)).url())
	p, err := b.List(t.Context(), kvstore.Locks, "")
	if err != nil || len(p.Items) != 1 || p.Items[0].Key != "app/locks/"+file || p.Items[0].Version != "v" || p.Items[0].Modified.Year() != 2020 {
		t.Fatalf("got %+v, %v", p, err)
	}
	_, err = b.List(t.Context(), kvstore.Locks, p.Next)
	wantError(t, err, driver.ErrRefused, "cannot continue")
}

// stallLosers turns the refusals in the doctor's race into timeouts, as SeaweedFS does.
type stallLosers struct{ *http.Client }

func (s stallLosers) Do(r *http.Request) (*http.Response, error) {
	resp, err := s.Client.Do(r)
	if err == nil && resp.StatusCode == 412 && strings.Contains(r.URL.Path, "race") {
		resp.Body.Close()
		return nil, context.DeadlineExceeded
	}
	return resp, err
}

func TestDoctorWarnsOfAServerThatStallsLosers(t *testing.T) {
	f := startFake(t, nil)
	b := backendAt(t, f.url())
	b.client = httpcall.New(stallLosers{f.Client()}, httpcall.Settings{})
	wantFindings(t, b, "atomicity=warning")
}

func TestDoctorFindsBadServersAndSettings(t *testing.T) {
	const expire, versioned = "<Expiration><Days>1</Days></Expiration>", "<V><Status>Enabled</Status></V>"
	rule := func(body string, more ...string) hook {
		return answering(append(more, "lifecycle", "<L><Rule><Status>Enabled</Status>"+body+"</Rule></L>")...)
	}
	for _, tt := range []struct {
		hook hook
		want string
	}{
		{nil, ""},
		{ignoring("If-Match", "PUT", ""), "conditions=critical atomicity=unchecked"},
		{failing("PUT", "", 501, "NotImplemented"), "conditions=critical atomicity=unchecked cleanup=unchecked"},
		{ignoring("If-Match", "PUT", "race"), "atomicity=critical"},
		{failing("PUT", "race", 412, "PreconditionFailed"), "atomicity=critical"},
		{failing("PUT", "", 403, "AccessDenied"), "conditions=unchecked atomicity=unchecked cleanup=unchecked"},
		{failing("GET", "?", 403, "AccessDenied"), "lifecycle=unchecked versioning=unchecked"},
		{answering("object-lock", "<O><Rule><DefaultRetention><Mode>COMPLIANCE</Mode></DefaultRetention></Rule></O>"), "retention=warning"},
		{rule(expire), "lifecycle=critical"},
		{rule(expire + "<Filter><Prefix>app/values/a</Prefix></Filter>"), "lifecycle=critical"},
		{rule(expire + "<Filter><Prefix>app/logs</Prefix></Filter>"), ""},
		{rule(expire + "<Filter><And><Tag><Key>k</Key></Tag></And></Filter>"), ""},
		{rule("<Transition><Days>1</Days></Transition>"), "lifecycle=warning"},
		{answering("versioning", versioned), "versioning=warning"},
		{rule("<NoncurrentVersionExpiration/>", "versioning", versioned), ""},
	} {
		wantFindings(t, backendAt(t, startFake(t, tt.hook).url()), tt.want)
	}
}
