package mysqlstore

import (
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/driver"
)

func TestReplicationThatCanFallBack(t *testing.T) {
	for prefix, alone := range map[string]string{"rpl_semi_sync_source_": "wait_no_replica", "rpl_semi_sync_master_": "wait_no_slave"} {
		for _, tt := range []struct{ name, value, want string }{
			{"timeout", "18446744073709551615", ""},
			{"timeout", "10000", "after 10000 ms without a reply (" + prefix + "timeout)"},
			{alone, "OFF", prefix + alone},
			{"status", "OFF", "has become asynchronous"},
		} {
			v := variables{prefix + "enabled": "ON", prefix + "status": "ON", prefix + "timeout": "4294967295", prefix + alone: "ON"}
			v[prefix+tt.name] = tt.value
			if f := v.replication(); (f.Severity == driver.Fine) != (tt.want == "") || !strings.Contains(f.Found, tt.want) {
				t.Errorf("with %s%s = %s, the finding is %+v", prefix, tt.name, tt.value, f)
			}
		}
	}
}

func TestServerIsOneOfSeveralPrimariesOnlyInAGroup(t *testing.T) {
	for group, want := range map[string]driver.Severity{"": driver.Fine, "g": driver.Warning} {
		v := variables{"group_replication_group_name": group, "group_replication_single_primary_mode": "OFF"}
		if f := v.role(true); f.Severity != want {
			t.Errorf("with the group %q, the finding is %+v", group, f)
		}
	}
}

func TestGroupReplicationWithStaleReads(t *testing.T) {
	for _, tt := range []struct {
		group, singlePrimary, consistency string
		want                              driver.Severity
	}{
		{"", "", "EVENTUAL", driver.Fine},
		{"g", "ON", "EVENTUAL", driver.Warning},
		{"g", "ON", "BEFORE_ON_PRIMARY_FAILOVER", driver.Fine},
		{"g", "OFF", "BEFORE_ON_PRIMARY_FAILOVER", driver.Warning},
		{"g", "OFF", "BEFORE", driver.Fine},
	} {
		v := variables{"group_replication_group_name": tt.group, "group_replication_single_primary_mode": tt.singlePrimary, "group_replication_consistency": tt.consistency}
		if f := v.reads(); f.Severity != tt.want {
			t.Errorf("%+v: the finding is %+v", tt, f)
		}
	}
}
