package main

import (
	"context"
	"strings"
	"testing"
)

func TestStoreTables(t *testing.T) {
	p, err := newStorePlan(options{store: "mysql"})
	if err != nil {
		t.Fatal(err)
	}
	r := &storeRun{storePlan: p}
	add := func(workload, contestant string, rounds ...values) {
		for i, v := range rounds {
			r.rows = append(r.rows, row{Workload: workload, Contestant: contestant, Round: i + 1, Values: v})
		}
	}
	add("parallel", "mysql", values{"rate": 300}, values{"rate": 100}, values{"rate": 600})
	add("parallel", "mysql-bare", values{"rate": 100}, values{"rate": 100}, values{"rate": 400})
	add("serial", "mysql", values{"rate": 95, "p50": 1500, "p99": 2500})
	add("serial", "mysql-bare", values{"rate": 100})
	add("takeover", "mysql", values{"p50": 3e6})
	add("held", "mysql", values{"connections": 4, "heap": 1.6})
	var out strings.Builder
	r.comparison().markdown(&out)
	r.targets().markdown(&out)
	const want = `| Store | Latency, ms | 99th percentile, ms | Throughput, locks/s | Hand-off, ms | Take-over with a TTL of 4 s, ms |
| --- | --- | --- | --- | --- | --- |
| MySQL | 1.5 | 2.5 | 300 | – | 3000 |

| Store | Workload | Measure | Result | Target | Met |
| --- | --- | --- | --- | --- | --- |
| MySQL | 64 goroutines | rate ÷ two bare statements | 1.5 [1–3] | ≥ 2 | no |
| MySQL | 1 goroutine | rate ÷ two bare statements | 0.95 | ≥ 0.9 | yes |
| MySQL | 10,000 held locks | connections | 4 | ≤ 4 | yes |
| MySQL | 10,000 held locks | KiB of heap per lock | 1.6 | ≤ 1.5 | no |

`
	if out.String() != want {
		t.Errorf("got:\n%s\nwant:\n%s", out.String(), want)
	}
}

func TestInvalidFlags(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // nothing must be measured if a check is missing
	for args, want := range map[string]string{
		"-stores mysql":          "unexpected argument",
		"-store oracle":          "choose from sqlite",
		"-stores -run W1":        "choose from parallel",
		"-store redis -run held": "does not apply",
		"-stores -peers bare":    "use -store",
		"-quick":                 "add -stores",
		"-rounds -1":             "must be positive",
	} {
		if err := bench(ctx, strings.Fields(args)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", args, err, want)
		}
	}
}
