package mysqlstore

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// variables holds a server's settings and counters by their lower-case names.
type variables map[string]string

func (v variables) number(name string) int {
	n, _ := strconv.Atoi(v[name])
	return n
}

// variables runs statements that return names and values.
func (p *pool) variables(ctx context.Context, files ...string) (variables, error) {
	v := make(variables)
	var name, value string
	for _, file := range files {
		if err := p.query(ctx, plain(file, nil), func() { v[strings.ToLower(name)] = value }, &name, &value); err != nil {
			return nil, err
		}
	}
	return v, nil
}

func (b *backend) Diagnose(ctx context.Context) ([]driver.Finding, error) {
	v, err := b.variables(ctx, "settings", "counters")
	if err != nil {
		return nil, err
	}
	if v["slaves_connected"] == "" {
		var replicas, sources string
		err := b.query(ctx, plain("replication", nil), nil, &replicas, &sources, new(any))
		if err != nil && !errors.Is(err, driver.ErrRefused) {
			return nil, err
		}
		v["slaves_connected"], v["slaves_running"] = replicas, sources
	}
	connections, err := b.countConnections(ctx)
	if err != nil {
		return nil, err
	}
	writers, err := b.writers(ctx)
	if err != nil {
		return nil, err
	}
	sent := time.Now()
	s, err := b.status(ctx)
	if err != nil {
		return nil, err
	}
	now := time.UnixMicro(s.now)
	return []driver.Finding{
		v.role(s.primary), v.durability(), v.replication(), v.binlog(), v.reads(),
		sqlstore.ClockFinding(max(0, sent.Sub(now), time.Until(now))),
		sqlstore.ConnectionsFinding(connections), writers,
	}, nil
}

// writers warns of anonymous accounts and of MariaDB's role for everybody.
func (b *backend) writers(ctx context.Context) (driver.Finding, error) {
	var others []string
	var account, own string
	err := b.query(ctx, plain("writers", nil), func() {
		if strings.ReplaceAll(account, "'", "") != own {
			others = append(others, account)
		}
	}, &account, &own)
	slices.Sort(others)
	exposed := slices.DeleteFunc(slices.Clone(others), func(s string) bool {
		return !strings.HasPrefix(s, "''@") && !strings.HasPrefix(s, "'PUBLIC'")
	})
	return sqlstore.WritersFinding(others, exposed, "Revoke those rights."), err
}

func (v variables) role(primary bool) driver.Finding {
	f := driver.Finding{Check: "role", Severity: driver.Warning, Remedy: "Send all lock clients to one node at a time."}
	switch {
	case !primary:
		f.Severity, f.Found = driver.Critical, "the server is read-only"
		f.Risk, f.Remedy = "No lock can be acquired.", "Connect to the primary."
	case v.hasSeveralPrimaries():
		f.Found = "the server is one of several primaries in a cluster"
		f.Risk = "Each node judges expiry by its own clock. A node whose clock is ahead grants a held lock early."
	case v.number("slaves_running") > 0:
		f.Severity, f.Found = driver.Critical, "the server replicates from another one, but accepts writes"
		f.Risk = "Both servers can grant the same lock."
		f.Remedy = "Connect to the primary, and set read_only on all other servers."
	default:
		return fine("role", "the server accepts writes (version "+v["version"]+")")
	}
	return f
}

func (v variables) durability() driver.Finding {
	f := driver.Finding{
		Check: "durability", Severity: driver.Warning,
		Risk:   "A crash of the server or its machine can lose the latest grants and renewals, so that a lock gets a second holder.",
		Remedy: "Flush each commit:",
	}
	var found []string
	require := func(name string, ok bool) {
		if !ok {
			found, f.Settings = append(found, name+" is "+v[name]), append(f.Settings, settings(name, "1")...)
		}
	}
	const flush = "innodb_flush_log_at_trx_commit"
	require(flush, v[flush] == "1" || v[flush] == "3")
	// Crash recovery rolls back what is missing from the binary log.
	require("sync_binlog", v["log_bin"] != "ON" || v["sync_binlog"] == "1")
	if found == nil {
		return fine("durability", "each commit is flushed to disk")
	}
	f.Found = strings.Join(found, ", and ")
	return f
}

// endlessTimeout is a wait for a replica, in milliseconds, that no outage outlasts. It is a week.
const endlessTimeout = 7 * 24 * 3600 * 1000

// semiSynchronous judges the settings that start with prefix. Replica is their word for one.
func (v variables) semiSynchronous(prefix, replica string) driver.Finding {
	f := driver.Finding{
		Check: "replication", Severity: driver.Warning,
		Risk:   sqlstore.AsynchronousRisk,
		Remedy: "If that matters, make commits wait for a replica without a limit:",
	}
	timeout, waitAlone := prefix+"timeout", prefix+"wait_no_"+replica
	if v[prefix+"status"] == "ON" && v[prefix+"clients"] == "0" && v[waitAlone] != "OFF" {
		return sqlstore.NoReplicaFinding()
	}
	if ms, _ := strconv.ParseFloat(v[timeout], 64); ms < endlessTimeout {
		f.Found = "semi-synchronous replication becomes asynchronous after " + v[timeout] + " ms without a reply (" + timeout + ")"
		f.Settings = settings(timeout, "4294967295")
	}
	if v[waitAlone] == "OFF" {
		f.Found = cmp.Or(f.Found, "semi-synchronous replication becomes asynchronous when the replicas disconnect ("+waitAlone+")")
		f.Settings = append(f.Settings, settings(waitAlone, "ON")...)
	}
	if v[prefix+"status"] != "ON" {
		f.Found = "semi-synchronous replication has become asynchronous"
		if f.Settings == nil {
			f.Remedy = "Let a replica catch up."
		}
	}
	if f.Found == "" {
		return fine("replication", "commits wait for a semi-synchronous replica without a limit")
	}
	return f
}

func (v variables) replication() driver.Finding {
	switch {
	case v["rpl_semi_sync_source_enabled"] == "ON":
		return v.semiSynchronous("rpl_semi_sync_source_", "replica")
	case v["rpl_semi_sync_master_enabled"] == "ON":
		return v.semiSynchronous("rpl_semi_sync_master_", "slave")
	case v["log_bin"] != "ON", v["slaves_connected"] == "0":
		return fine("replication", "no replica is connected")
	case v["slaves_connected"] == "":
		return sqlstore.UncheckedFinding("replication", "only a user with the PROCESS privilege can see replicas")
	}
	return driver.Finding{
		Check: "replication", Severity: driver.Warning, Found: "replication is asynchronous",
		Risk:   sqlstore.AsynchronousRisk,
		Remedy: "If that matters, use semi-synchronous replication with a timeout that never ends (rpl_semi_sync_source_timeout or rpl_semi_sync_master_timeout).",
	}
}

// reads judges Group Replication. On Galera, the store sets wsrep_sync_wait itself.
func (v variables) reads() driver.Finding {
	const name = "group_replication_consistency"
	want := "BEFORE_ON_PRIMARY_FAILOVER"
	ok := v[name] != "EVENTUAL"
	if v["group_replication_single_primary_mode"] == "OFF" {
		want, ok = "BEFORE", ok && v[name] != want
	}
	if ok || v["group_replication_group_name"] == "" {
		return fine("reads", "reads include all confirmed writes")
	}
	return driver.Finding{
		Check: "reads", Severity: driver.Warning, Found: name + " is " + v[name],
		Risk:   "A member can answer before it has applied the writes of another, so that a closed latch seems open or a job runs twice in its period.",
		Remedy: "Make members catch up first:", Settings: settings(name, want),
	}
}

func (v variables) binlog() driver.Finding {
	if v["log_bin"] != "ON" || v["binlog_format"] != "STATEMENT" {
		return fine("binlog", "statement-based logging is not forced")
	}
	return driver.Finding{
		Check: "binlog", Severity: driver.Warning, Found: "binlog_format is STATEMENT",
		Risk:   "The lock statements do nothing on a replica, so a failover loses all held locks.",
		Remedy: "Log rows instead:", Settings: settings("binlog_format", "ROW"),
	}
}

func fine(check, found string) driver.Finding {
	return driver.Finding{Check: check, Severity: driver.Fine, Found: found}
}

func settings(name, value string) []driver.Setting {
	return []driver.Setting{{Where: "my.cnf", Line: name + " = " + value}, {Where: "mysql", Line: "SET GLOBAL " + name + " = " + value + ";"}}
}
