package etcdstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/etcdstore/internal/rpc"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
)

// Diagnose implements driver.Store.
func (s *Store) Diagnose(ctx context.Context) ([]driver.Finding, error) {
	now, err := s.probe(ctx, 0)
	if errors.Is(err, rpctypes.ErrNoLeader) {
		return storeutil.NoMajorityFindings("members", "a member answers, but has no leader, because a majority of the members is missing"), nil
	}
	if err != nil {
		return nil, err
	}
	_, err = s.probe(ctx, 1)
	found := []driver.Finding{checkCompaction(now.Header.GetRevision(), err)}
	if s.etcd.PasswordUnused() {
		found = append(found, driver.Finding{
			Check: "authentication", Severity: driver.Warning, Found: "a password is set, but etcd does not require one",
			Risk: "Anyone who can connect can take or delete any lock.", Remedy: "Enable authentication in etcd, or remove the user from the URL.",
		})
	}
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	members := s.etcd.Members(ctx)
	if i := slices.IndexFunc(members, func(m rpc.Member) bool { return m.ClusterSize > 0 }); i >= 0 {
		found = append(found, storeutil.VotersFinding("members", members[i].ClusterSize))
	}
	for _, m := range members {
		own := []driver.Finding{checkMember(m, now.Header.GetClusterId())}
		if m.Err == nil {
			own = append(own, checkSpace(m.Status), checkVersion(m.Status.Version, m.ClusterSize))
		}
		for _, f := range own {
			if len(members) > 1 {
				f.Node = m.Addr
			}
			found = append(found, f)
		}
	}
	return found, nil
}

// checkCompaction judges by the result of reading the first revision, because etcd does
// not report its settings.
func checkCompaction(revision int64, err error) driver.Finding {
	f := driver.Finding{Check: "compaction", Severity: driver.Unchecked}
	switch {
	case errors.Is(err, rpctypes.ErrCompacted):
		f.Severity, f.Found = driver.Fine, "the history has been compacted"
	case err != nil:
		f.Found = "the history cannot be read: " + err.Error()
	case revision < 10_000:
		f.Severity, f.Found = driver.Fine, "the history is still short; --auto-compaction-retention keeps it so"
	default:
		f.Severity, f.Found = driver.Warning, fmt.Sprintf("none of %d revisions has been compacted", revision)
		f.Risk = "Each acquisition adds to the history. When that fills the quota, etcd refuses all new locks."
		f.Remedy = "Turn on automatic compaction on each member."
		f.Settings = []driver.Setting{{Where: "etcd", Line: "--auto-compaction-retention=1h"}}
	}
	return f
}

func checkMember(m rpc.Member, clusterID uint64) driver.Finding {
	f := driver.Finding{Check: "member", Severity: driver.Fine, Found: "the member replies and has a leader"}
	switch {
	case errors.Is(m.Err, driver.ErrRefused):
		f.Severity, f.Found = driver.Unchecked, "this user may not read the member's status"
	case m.Err != nil:
		f.Severity, f.Found = driver.Warning, m.Err.Error()
		f.Risk = "Without a majority of the members, no lock can be acquired or renewed."
		f.Remedy = "Repair the member, or correct its address."
	case m.Status.Header.GetClusterId() != clusterID:
		f.Severity, f.Found = driver.Critical, "the member belongs to another cluster"
		f.Risk = "Each cluster can grant the same lock."
		f.Remedy = "List only members of one cluster."
	}
	return f
}

func checkSpace(status *pb.StatusResponse) driver.Finding {
	quota, source := cmp.Or(status.DbSizeQuota, 2<<30), "its"
	if status.DbSizeQuota == 0 { // reported since etcd 3.6
		source = "the default"
	}
	f := driver.Finding{Check: "space", Severity: driver.Fine}
	f.Found = fmt.Sprintf("the database has %d MiB, and %s quota is %d MiB", status.DbSize>>20, source, quota>>20)
	switch {
	case rpc.IsFull(status):
		f.Severity, f.Found = driver.Critical, "the NOSPACE alarm is active"
	case status.DbSize > quota/5*4 && status.DbSize <= quota:
		f.Severity = driver.Warning
	default:
		return f
	}
	f.Risk = "A full cluster refuses all new locks."
	f.Remedy = "Compact the history, defragment the members and clear any alarm."
	f.Settings = []driver.Setting{
		{Where: "shell", Line: fmt.Sprint("etcdctl compact ", status.Header.GetRevision())},
		{Where: "shell", Line: "etcdctl defrag --cluster"},
		{Where: "shell", Line: "etcdctl alarm disarm"},
	}
	return f
}

func checkVersion(version string, clusterSize int) driver.Finding {
	f := driver.Finding{Check: "version", Severity: driver.Unchecked, Found: "the version is unknown"}
	var minor, patch int
	if _, err := fmt.Sscanf(version, "3.%d.%d", &minor, &patch); err != nil {
		return f
	}
	f.Severity, f.Found = driver.Fine, fmt.Sprintf("the version is 3.%d.%d", minor, patch)
	if clusterSize != 1 && (minor < 4 || minor == 4 && patch < 31 || minor == 5 && patch < 13) {
		f.Severity = driver.Warning
		f.Risk = "A leader that stalls and is replaced can revoke live leases, so a lock can get a second holder."
		f.Remedy = "Upgrade to etcd 3.4.31, 3.5.13 or later."
	}
	return f
}
