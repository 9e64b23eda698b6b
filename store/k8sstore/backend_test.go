package k8sstore

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/k8stest"
	"github.com/holdfast-go/holdfast/store/kvstore"
)

type reply struct {
	status int // 0 drops the request, and -1 waits until the client gives up
	body   string
}

var (
	noLease = reply{404, `{"details":{"name":"job","kind":"leases"}}`}
	hangUp  = reply{body: "closes the connection"}
)

// replay returns the URL of a server that gives the replies in order, and its requests.
func replay(t *testing.T, replies ...reply) (url string, requests <-chan string) {
	got, left := make(chan string, len(replies)), make(chan reply, len(replies))
	for _, r := range replies {
		left <- r
	}
	close(left)
	var s *httptest.Server
	s = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		body, _ := io.ReadAll(req.Body)
		r, ok := <-left
		if !ok {
			t.Errorf("unexpected request %s %s", req.Method, req.URL)
			return
		}
		got <- fmt.Sprintf("%s %s %s", req.Method, strings.TrimPrefix(req.RequestURI, k8stest.Leases("ns")), body)
		if r == hangUp {
			s.CloseClientConnections()
		}
		if r.status < 0 {
			<-req.Context().Done()
		}
		if r.status <= 0 {
			panic(http.ErrAbortHandler)
		}
		w.WriteHeader(r.status)
		io.WriteString(w, r.body)
	}))
	s.EnableHTTP2 = true
	s.StartTLS()
	t.Cleanup(s.Close)
	return "k8s://ns?kubeconfig=" + k8stest.WriteKubeconfig(t, t.TempDir(), fmt.Sprintf("server: %q, insecure-skip-tls-verify: true", s.URL), "token: hunter2-token"), got
}

func replayBackend(t *testing.T, replies ...reply) (*backend, <-chan string) {
	url, requests := replay(t, replies...)
	return openBackend(t, url), requests
}

func TestFailedWriteHasOneClearError(t *testing.T) {
	for _, c := range []struct {
		reply
		class error
		text  string
	}{
		{reply{409, `{}`}, kvstore.ErrConflict, ""},
		{noLease, kvstore.ErrConflict, ""},
		{reply{401, `{}`}, driver.ErrRefused, "does not accept the credentials"},
		{reply{403, `{"message":"User \"a\" cannot update resource"}`}, driver.ErrRefused, "init --print"},
		{reply{403, `{"message":"User \"system:anonymous\" cannot update"}`}, driver.ErrRefused, "no credentials"},
		{reply{403, `{"message":"exceeded quota: q"}`}, driver.ErrFull, "ResourceQuota"},
		{reply{404, `{"details":{"kind":"namespaces"}}`}, driver.ErrRefused, "create namespace"},
		{reply{404, `<html>`}, driver.ErrRefused, "no Lease API"},
		{reply{400, `{"message":"a\u001b\nb hunter2-token"}`}, driver.ErrRefused, "a b …"},
		{reply{429, `Too many requests`}, driver.ErrTemporary, "429"},
		{reply{500, `{"message":"etcdserver: request timed out"}`}, driver.ErrUnknown, "etcdserver"},
		{reply{}, driver.ErrUnknown, ""},
		{reply{200, `<html>`}, driver.ErrUnknown, "not from a Kubernetes API server"},
		{reply{200, `{}`}, driver.ErrUnknown, "not from a Kubernetes API server"},
		{reply{200, electorLease}, driver.ErrRefused, "webhook"},
	} {
		b, _ := replayBackend(t, c.reply)
		_, err := b.Put(t.Context(), kvstore.Write{Old: parse(t, electorLease), Data: []byte("{}")})
		wantError(t, err, c.class, c.text)
		if c.class == driver.ErrRefused && errors.Is(err, driver.ErrTemporary) {
			t.Errorf("%v is temporary", err)
		}
	}
}

func TestReadIsRepeatedIfTheServerClosesAnIdleConnection(t *testing.T) {
	b, _ := replayBackend(t, reply{200, electorLease}, hangUp, reply{200, electorLease})
	check(t, get(t, b))
	check(t, get(t, b))
}

func TestWriteOnAClosedConnectionStaysUnknownUnlessItsRepetitionSucceeds(t *testing.T) {
	for repetition, want := range map[reply]error{{200, `{}`}: nil, {403, `{}`}: driver.ErrUnknown, {409, `{}`}: driver.ErrUnknown} {
		b, _ := replayBackend(t, reply{200, electorLease}, hangUp, repetition)
		check(t, get(t, b))
		if _, err := b.api.Do(t.Context(), http.MethodDelete, b.leases()+"/job", nil, nil); !errors.Is(err, want) {
			t.Errorf("after a %d: %v, want %v", repetition.status, err, want)
		}
	}
}

func TestOnlyTheAPIServerCanSayThatALeaseIsAbsent(t *testing.T) {
	b, _ := replayBackend(t, noLease, reply{403, `{}`}, noLease, reply{404, "not found"})
	check(t, get(t, b)) // also looks for the namespace, once
	if item, err := b.Get(t.Context(), "job"); err != nil || item.Version != "" || item.Now.IsZero() {
		t.Errorf("Get = %+v, %v", item, err)
	}
	wantError(t, get(t, b), driver.ErrRefused, "check its address")
}

func TestCoordinatedLeaseIsRefused(t *testing.T) {
	b, _ := replayBackend(t, reply{200, strings.Replace(electorLease, "preferredHolder", "strategy", 1)})
	wantError(t, get(t, b), driver.ErrKind, "coordinated")
}

// A server that has just started can refuse everyone until it has loaded its roles.
func TestMissingRightIsTemporaryOnlyAfterAnOutage(t *testing.T) {
	denied := reply{403, `{"message":"User \"a\" cannot get"}`}
	b, _ := replayBackend(t, reply{200, electorLease}, denied, reply{}, reply{}, denied) // A dropped read is repeated once.
	for i, want := range []bool{false, false, false, true} {
		if err := get(t, b); errors.Is(err, driver.ErrTemporary) != want {
			t.Errorf("request %d: %v", i, err)
		}
	}
}

func TestTimeoutLimitsACallWithoutADeadline(t *testing.T) {
	b, _ := replayBackend(t, reply{status: -1})
	b.api.Timeout = 20 * time.Millisecond
	_, err := b.Diagnose(t.Context())
	wantText(t, fmt.Sprint(err), "20ms", "timeout in the URL")
}

func TestOnlyOurOwnFreeLeaseIsDeleted(t *testing.T) {
	const created = `"annotations":{"holdfast-go.github.io/created":"true"}`
	for rest, want := range map[string]string{
		created + `}}`:                                `DELETE /job {"preconditions":{"resourceVersion":"7","uid":"u"}}`,
		created + `,"finalizers":["a/b"]}}`:           "PUT",
		created + `},"spec":{"holderIdentity":"x"}}`:  `"holderIdentity":"x"`,
		`"annotations":{"` + recordNote + `":"{}"}}}`: `"annotations":{}`,
	} {
		b, requests := replayBackend(t, reply{200, electorLease})
		check(t, b.Delete(t.Context(), parse(t, `{"metadata":{"name":"job","uid":"u","resourceVersion":"7",`+rest)))
		wantText(t, <-requests, want)
	}
}

func TestListAsksForOurLabelPageByPage(t *testing.T) {
	b, requests := replayBackend(t, reply{200, `{"kind":"LeaseList","metadata":{"continue":"next"},"items":[` + electorLease + `]}`})
	if page, err := b.List(t.Context(), kvstore.Locks, "a+b"); err != nil || len(page.Items) != 1 || page.Next != "next" {
		t.Fatalf("List = %+v, %v", page, err)
	}
	wantText(t, <-requests, "continue=a%2Bb", "labelSelector=holdfast-go.github.io%2Fspace%3Dlocks")
}

func TestWatchReportsEventsUntilAnError(t *testing.T) {
	var events string
	for _, kind := range []string{"ADDED", "BOOKMARK", "MODIFIED", "DELETED", "ERROR", "ADDED"} {
		events += fmt.Sprintf(`{"type":%q,"object":%s}`, kind, electorLease)
	}
	b, _ := replayBackend(t, reply{200, events})
	var got []string
	err := b.Watch(t.Context(), "job", func(item kvstore.Item) { got = append(got, item.Version) })
	wantError(t, err, driver.ErrUnavailable, "ended the watch")
	if !slices.Equal(got, []string{"u/7", "u/7", ""}) {
		t.Errorf("versions = %q", got)
	}
}

func TestReaderCanOpenTheStore(t *testing.T) {
	url, requests := replay(t, reply{403, `{}`}, noLease)
	open(t, url)
	wantText(t, <-requests, "POST ?dryRun=All")
}

func TestDoctorWarns(t *testing.T) {
	yes, no := reply{201, `{"status":{"allowed":true}}`}, reply{201, `{"status":{}}`}
	b, _ := replayBackend(t, yes, yes, no, yes, yes, no, noLease, noLease)
	b.namespace = "kube-system"
	found, err := b.Diagnose(t.Context())
	check(t, err)
	for i, want := range []string{"Leases: watch, delete", "kube-system", "not verified"} {
		if f := found[i]; f.Severity != driver.Warning || !strings.HasSuffix(f.Found, want) {
			t.Errorf("%+v; want a warning with %q", f, want)
		}
	}
}
