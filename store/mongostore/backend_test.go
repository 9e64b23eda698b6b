package mongostore

import (
	"context"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/x/mongo/driver/dns"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/dnstest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/kvstore"
)

// want checks that the next command has been sent, and contains each of parts.
func (r *replay) want(t *testing.T, parts ...string) {
	t.Helper()
	if len(r.commands) == 0 {
		t.Fatalf("no command with %q was sent", parts)
	}
	cmd := (<-r.commands).String()
	if strings.Contains(cmd, "secondary") {
		t.Errorf("the command may go to a secondary: %s", cmd)
	}
	for _, part := range parts {
		if !strings.Contains(cmd, part) {
			t.Errorf("the command lacks %s: %s", part, cmd)
		}
	}
}

func TestOneSafeRequestReturnsTheItemAndTheTime(t *testing.T) {
	r := startReplay(t, "absent", "present", "created")
	b := openBackend(t, r.url()+"&w=0&journal=false&readPreference=secondary&readConcernLevel=local")
	for _, data := range []string{"", `{"n":2}`} {
		if item, err := b.Get(t.Context(), "k"); err != nil || item.Now.IsZero() || string(item.Data) != data || (item.Version == "") != (data == "") {
			t.Errorf("Get = %+v, %v; want %q and the time", item, err, data)
		}
		r.want(t, `"linearizable"`, "maxTimeMS")
	}
	if item, err := create(t.Context(), b, "k"); err != nil || item.Now.IsZero() || item.Version == "" {
		t.Errorf("Put = %+v, %v; want a version and the time", item, err)
	}
	r.want(t, `"w": "majority"`, `"j": true`, `"update": {`, `"name": "$name"`)
}

func TestFailedWriteSaysWhetherItCanHaveAnEffect(t *testing.T) {
	for reply, want := range map[string]struct {
		class error
		text  string
	}{
		"duplicate":    {kvstore.ErrConflict, ""},
		"unmatched":    {kvstore.ErrConflict, ""},
		"unique index": {driver.ErrRefused, "a collection of their own"},
		"unauthorized": {driver.ErrRefused, "the action insert"},
		"no facet":     {driver.ErrRefused, "DocumentDB"},
		"not primary":  {driver.ErrTemporary, "not the primary"},
		"no majority":  {driver.ErrUnknown, "majority of the members"},
		hangUp:         {driver.ErrUnknown, ""},
	} {
		t.Run(reply, func(t *testing.T) {
			t.Parallel()
			b := openBackend(t, startReplay(t, reply, "created").url())
			wantError(t, errorOf(create(t.Context(), b, "k")), want.class, want.text)
		})
	}
}

func TestForeignDocumentIsRefusedAndNotListed(t *testing.T) {
	b := openBackend(t, startReplay(t, "foreign", "foreign").url())
	wantError(t, errorOf(b.Get(t.Context(), "k")), driver.ErrKind, "did not write")
	if page, err := b.List(t.Context(), kvstore.Locks, ""); err != nil || len(page.Items) > 0 {
		t.Errorf("List = %+v, %v; want no item", page, err)
	}
}

func TestReadIsRepeatedOnANewConnection(t *testing.T) {
	t.Parallel()
	servertest.Check(t, errorOf(openBackend(t, startReplay(t, hangUp, "absent").url()).Get(t.Context(), "k")))
}

func TestSilenceNamesTheTimeout(t *testing.T) {
	t.Parallel()
	wantError(t, errorOf(Open(t.Context(), startReplay(t).url()+"&timeout=50ms", nil)), driver.ErrUnavailable, "timeout in the URL")
}

func TestSilentAddressOfANameIsPassed(t *testing.T) {
	t.Parallel()
	r := startReplay(t, "absent")
	host, links := dnstest.Host(t, r.addr, r.addr)
	links[0].DropRequests()
	servertest.Check(t, errorOf(openBackend(t, servertest.WithAddr(t, r.url(), host)).Get(t.Context(), "k")))
}

func TestReadConcernFollowsTheDeployment(t *testing.T) {
	r := startReplay(t, "absent", "not a replica set", "standalone absent", "absent", "absent", "absent")
	b := openBackend(t, r.url())
	read := func(members int32, levels ...string) {
		t.Helper()
		r.members.Store(members)
		servertest.Check(t, errorOf(b.Get(t.Context(), "k")))
		for _, level := range levels {
			r.want(t, level)
		}
	}
	read(3, "linearizable")
	read(0, "linearizable", "majority")
	read(1, "majority", "majority")
	b.deployment.Load().asked = time.Now().Add(-soleMemberTrust)
	read(2, "linearizable")
}

func TestStandaloneReadAwaitsTheJournalAfterALostReply(t *testing.T) {
	t.Parallel()
	r := startReplay(t, hangUp, "standalone absent", "standalone absent") // To a write, that means no match.
	r.members.Store(0)
	b := openBackend(t, r.url())
	wantError(t, errorOf(create(t.Context(), b, "k")), driver.ErrUnknown, "")
	servertest.Check(t, errorOf(b.Get(t.Context(), "k")))
	for _, part := range []string{"upsert", "aggregate", `"j": true`} {
		r.want(t, part)
	}
}

func TestWriteConcernFollowsTheDeployment(t *testing.T) {
	r := startReplay(t, "created", "created") // by a replica set
	r.members.Store(0)
	b := openBackend(t, r.url())
	wantError(t, errorOf(create(t.Context(), b, "k")), driver.ErrUnknown, "joined a replica set")
	r.want(t, `"w": {"$numberInt":"1"}`, `"j": true`)
	r.members.Store(3)
	servertest.Check(t, errorOf(create(t.Context(), b, "k")))
	r.want(t, `"w": "majority"`)
}

func TestWatchSkipsTheEventsThatItsReadIncludes(t *testing.T) {
	r := startReplay(t, "stream", "present")
	r.events <- "events" // three writes and a deletion; the read shows the second write
	ctx, cancel := context.WithTimeout(t.Context(), testutil.Timeout)
	defer cancel()
	var got []string
	err := openBackend(t, r.url()).Watch(ctx, "k", func(item kvstore.Item) {
		if got = append(got, string(item.Data)); item.Version == "" {
			cancel()
		}
	})
	if want := []string{`{"n":2}`, `{"n":3}`, ""}; !slices.Equal(got, want) {
		t.Errorf("Watch reported %q and returned %v, want %q", got, err, want)
	}
}

func TestStandaloneServerRefusesAWatch(t *testing.T) {
	wantError(t, openBackend(t, startReplay(t, "no streams").url()).Watch(t.Context(), "k", nil), driver.ErrRefused, "replica set")
}

func TestSRVLookupObeysTheTimeoutAndIsRepeated(t *testing.T) {
	host, _ := dnstest.Host(t, startReplay(t, "absent").addr)
	addr, err := net.ResolveTCPAddr("tcp", host)
	servertest.Check(t, err)
	name, _, _ := strings.Cut(host, ":")
	var lookups atomic.Int32
	entered, system := make(chan struct{}), *dns.DefaultResolver
	t.Cleanup(func() { *dns.DefaultResolver = system })
	dns.DefaultResolver.LookupTXT = func(string) ([]string, error) { return nil, nil }
	dns.DefaultResolver.LookupSRV = func(_, _, _ string) (string, []*net.SRV, error) {
		switch lookups.Add(1) {
		case 1:
			close(entered)
			<-t.Context().Done()
		case 3, 4:
			return "", []*net.SRV{{Target: name, Port: uint16(addr.Port)}}, nil
		}
		return "", nil, &net.DNSError{Err: "no such host"}
	}
	const url = "mongodb+srv://cluster.holdfast.test/?tls=false"
	wantError(t, errorOf(openBackend(t, url+"&timeout=20ms").Get(t.Context(), "k")), driver.ErrUnavailable, "timeout in the URL")
	testutil.Receive(t, "the first lookup", entered)
	b := openBackend(t, url)
	wantError(t, errorOf(b.Get(t.Context(), "k")), driver.ErrUnavailable, "SRV")
	servertest.Check(t, errorOf(b.Get(t.Context(), "k")))
}

func TestNewRejectsADatabaseWithoutAClient(t *testing.T) {
	for _, db := range []*mongo.Database{nil, {}} {
		wantError(t, errorOf(New(db, nil)), holdfast.ErrInvalid, "Client.Database")
	}
}

func TestDoctorWarnsOfASetThatSurvivesNoFailure(t *testing.T) {
	for _, c := range []struct {
		members, arbiters int
		direct            bool
		want              driver.Severity
	}{{1, 0, true, driver.Fine}, {3, 0, false, driver.Fine}, {3, 0, true, driver.Warning}, {2, 1, false, driver.Warning}, {4, 1, false, driver.Fine}} {
		if f := checkMembers(hello{Hosts: make([]string, c.members), Arbiters: make([]string, c.arbiters)}, c.direct); f.Severity != c.want {
			t.Errorf("%+v gives %+v", c, f)
		}
	}
}
