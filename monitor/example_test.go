package monitor_test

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
		families, err := prometheus.DefaultGatherer.Gather()
		for _, f := range families {
			if f.GetName() == "holdfast_locks_held" {
				fmt.Println("held:", f.Metric[0].Gauge.GetValue())
			}
		}
		return err
	})
	if err != nil {
		log.Fatal(err)
	}
	// Output: held: 1
}

func Example_groups() {
	metrics := prommonitor.New(&prommonitor.Options{Group: func(name string) string {
		if prefix, _, _ := strings.Cut(name, ":"); prefix == "order" || prefix == "invoice" {
			return prefix // "order:1042" is in the group "order"
		}
		return "other"
	}})
	locks, err := holdfast.Open(context.Background(), "memory:", &holdfast.Options{Monitors: []holdfast.Monitor{metrics}})
	if err != nil {
		log.Fatal(err)
	}
	defer locks.Close(context.Background())
}
