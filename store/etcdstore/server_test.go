package etcdstore

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/etcdstore/etcdtest"
)

func awaitPing(t *testing.T, s *Store) {
	t.Helper()
	testutil.Eventually(t, "the store replies", func() bool { return s.Ping(t.Context()) == nil })
}

func TestServerDown(t *testing.T) {
	t.Parallel()
	dead := "etcd://" + servertest.Addr(t)
	wantError(t, errorOf(Open(t.Context(), dead, patient)), driver.ErrUnavailable, "refused")
	s := openStore(t, dead+","+etcdtest.Shared(t).Addr()+"/down")
	release(t, s, acquire(t, s, request("a")))
	wantFinding(t, s, "member", driver.Warning)
}

func TestRestartKeepsHoldsAndTickets(t *testing.T) {
	t.Parallel()
	server := etcdtest.Start(t, etcdtest.Options{Password: "secret"})
	s, r := openStore(t, server.URL(t)), queued("a")
	h := acquire(t, s, request("a"))
	wantBusy(t, s, r)
	check(t, renew(t.Context(), s, h))
	server.Kill()
	wantError(t, renew(t.Context(), s, h), driver.ErrUnavailable, "")
	server.Restart()
	awaitPing(t, s)
	check(t, renew(t.Context(), s, h))
	release(t, s, h)
	wantEqual(t, "token", acquire(t, s, r).Token, h.Token+1)
}

func TestAuthentication(t *testing.T) {
	t.Parallel()
	server := etcdtest.Start(t, etcdtest.Options{Password: "secret"})
	for format, text := range map[string]string{
		"etcd://%s/test-a":             "set a user",
		"etcd://app:secrets@%s/test-a": "check the user and the password",
		"etcd://app:secret@%s":         "readwrite",
	} {
		_, err := Open(t.Context(), fmt.Sprintf(format, server.Addr()), patient)
		wantError(t, err, driver.ErrRefused, text)
		wantEqual(t, "temporary or secret", errors.Is(err, driver.ErrTemporary) || strings.Contains(err.Error(), "secret"), false)
	}

	// A change of the password ends the user's auth tokens.
	file := filepath.Join(t.TempDir(), "password")
	check(t, os.WriteFile(file, []byte("secret\n"), 0o600))
	s := openStore(t, "etcd://app@"+server.Addr()+"/test-a?password_file="+file)
	h := acquire(t, s, request("a"))
	check(t, renew(t.Context(), s, h))
	must(server.Client(t).UserChangePassword(t.Context(), "app", "another"))(t)
	check(t, os.WriteFile(file, []byte("another\n"), 0o600))
	check(t, renew(t.Context(), s, h))
	wantEqual(t, "listed", len(must(s.Inspect(t.Context(), ""))(t)), 1)

	f := fixtureOn(t, server)
	h = acquire(t, f.s, request("a"))
	logins := f.count("Authenticate")
	for range 5 {
		check(t, renew(t.Context(), f.s, h))
	}
	wantEqual(t, "logins of a borrowed client", f.count("Authenticate")-logins, 1)

	wantFinding(t, openStore(t, "etcd://app:secret@"+etcdtest.Shared(t).Addr()), "authentication", driver.Warning)
}

func TestFullCluster(t *testing.T) {
	t.Parallel()
	server := etcdtest.Start(t, etcdtest.Options{Args: []string{"--quota-backend-bytes=500000"}})
	s, raw := openStore(t, server.URL(t)), server.Client(t)
	a, b := acquire(t, s, request("a")), acquire(t, s, request("b"))
	release(t, s, acquire(t, s, request("idle")))
	testutil.Eventually(t, "the cluster is full", func() bool {
		return errors.Is(errorOf(raw.Put(t.Context(), "data", strings.Repeat("x", 200_000))), rpctypes.ErrNoSpace)
	})
	testutil.Eventually(t, "Ping reports it", func() bool { return errors.Is(s.Ping(t.Context()), driver.ErrFull) })
	for range 2 { // with and without an idle lease
		wantError(t, errorOf(s.Try(t.Context(), queued("c"))), driver.ErrFull, "alarm disarm")
	}
	wantFinding(t, s, "space", driver.Critical)
	check(t, must(Open(t.Context(), server.URL(t), patient))(t).Close(t.Context()))
	check(t, renew(t.Context(), s, a, b))
	release(t, s, a)
	wantEqual(t, "listed", len(must(s.Inspect(t.Context(), ""))(t)), 1)
}

func TestLowTransactionLimit(t *testing.T) {
	t.Parallel()
	s := openStore(t, etcdtest.Start(t, etcdtest.Options{Args: []string{"--max-txn-ops=4"}}).URL(t))
	var hs []driver.Hold
	for i := range 5 {
		hs = append(hs, acquire(t, s, request(fmt.Sprint(i))))
	}
	check(t, renew(t.Context(), s, hs...))
}

func TestTTLIsRoundedUp(t *testing.T) {
	f, r := newFixture(t), request("a")
	r.TTL += time.Millisecond
	wantEqual(t, "validity", must(f.s.Try(t.Context(), r))(t).Validity.TTL, r.TTL)
	lease := must(pb.NewLeaseClient(f.raw.ActiveConnection()).LeaseTimeToLive(t.Context(), &pb.LeaseTimeToLiveRequest{ID: f.entries("a")[0].Lease}))(t)
	wantEqual(t, "seconds", lease.GrantedTTL, 601)
}

func TestDoctor(t *testing.T) {
	t.Parallel()
	two := "etcd://" + etcdtest.Shared(t).Addr() + "," + etcdtest.Start(t, etcdtest.Options{}).Addr()
	wantFinding(t, openStore(t, two), "member", driver.Critical)
	wantFinding(t, openStore(t, etcdtest.Shared(t).URL(t)), "members", driver.Fine)
	wantEqual(t, "never compacted", checkCompaction(50_000, nil).Severity, driver.Warning)
	wantEqual(t, "nearly full", checkSpace(&pb.StatusResponse{DbSize: 90, DbSizeQuota: 100}).Severity, driver.Warning)
	wantEqual(t, "old cluster", checkVersion("3.5.12", 3).Severity, driver.Warning)
	wantEqual(t, "old single member", checkVersion("3.5.12", 1).Severity, driver.Fine)
	wantEqual(t, "fixed cluster", checkVersion("3.5.13", 3).Severity, driver.Fine)
}

// Client 3.6 honors grpc.WithBlock, also in the connections that the doctor makes to each member.
func TestDoctorLeavesABlockingDialToADeadMember(t *testing.T) {
	t.Parallel()
	dead := servertest.Addr(t)
	cli := must(clientv3.New(clientv3.Config{
		Endpoints: []string{dead, etcdtest.Shared(t).Addr()}, Logger: zap.NewNop(),
		//lint:ignore SA1019 Many programs still set this option.
		DialOptions: []grpc.DialOption{grpc.WithBlock()},
	}))(t)
	defer cli.Close()
	s := must(NewStore(cli, nil))(t)
	defer s.etcd.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	done := background(func() error { return s.etcd.Members(ctx)[0].Err })
	wantError(t, testutil.Receive(t, "the state of the members", done), driver.ErrUnavailable, "")
}
