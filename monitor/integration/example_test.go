package integration_test

import (
	"context"
	"fmt"
	"log"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/monitor/otelmonitor"
	"github.com/holdfast-go/holdfast/monitor/prommonitor"
	"github.com/holdfast-go/holdfast/monitor/slogmonitor"
	_ "github.com/holdfast-go/holdfast/store/memstore"
)

func Example() {
	ctx, url := context.Background(), "memory:"
	locks, err := holdfast.Open(ctx, url, &holdfast.Options{Monitors: []holdfast.Monitor{
		prommonitor.New(nil), // metrics in the default Prometheus registry
		otelmonitor.New(nil), // metrics and spans through the global OpenTelemetry providers
		slogmonitor.New(nil), // logs through slog.Default
	}})
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(ctx)

	err = locks.Do(ctx, "report", func(context.Context, *holdfast.Lease) error {
		return printHeld()
	})
	if err != nil {
		log.Fatal(err)
	}
	// Output: group "" holds 1
}

func Example_groups() {
	metrics := prommonitor.New(&prommonitor.Options{Group: func(name string) string {
		name = strings.TrimPrefix(name, "lock:")
		if prefix, _, _ := strings.Cut(name, ":"); prefix == "order" || prefix == "invoice" {
			return prefix // "lock:order:1042" is in the group "order"
		}
		return "other"
	}})
	locks, err := holdfast.Open(context.Background(), "memory:", &holdfast.Options{Monitors: []holdfast.Monitor{metrics}})
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(context.Background())

	names := []string{"lock:order:1042", "lock:order:1043", "lock:invoice:7", "lock:report"}
	err = locks.Multi(names, nil).Do(context.Background(), func(context.Context, *holdfast.MultiLease) error {
		return printHeld()
	})
	if err != nil {
		log.Fatal(err)
	}
	// Output:
	// group "invoice" holds 1
	// group "order" holds 2
	// group "other" holds 1
}

// printHeld prints the groups that hold locks, from the default registry.
func printHeld() error {
	families, err := prometheus.DefaultGatherer.Gather()
	for _, f := range families {
		for _, m := range f.Metric {
			if held := m.GetGauge().GetValue(); f.GetName() == "holdfast_locks_held" && held > 0 {
				fmt.Printf("group %q holds %v\n", m.Label[0].GetValue(), held)
			}
		}
	}
	return err
}
