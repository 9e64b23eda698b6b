package main

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/bench/internal/workloads"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func TestColdBuildRunsOnlyOnRequest(t *testing.T) {
	for run, want := range map[string]bool{"": false, "sqlite": false, "go/build": true} {
		p, _, err := newPlan(options{run: run})
		servertest.Check(t, err)
		if got := slices.ContainsFunc(p.Selected, func(b workloads.Benchmark) bool { return b.Name == workloads.ColdBuild.Name }); got != want {
			t.Errorf("-run %q selects the build: %v, want %v", run, got, want)
		}
	}
}

func TestInvalidFlags(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // nothing must be measured if a check is missing
	for args, want := range map[string]string{
		"-stores mysql":                   "unexpected argument",
		"-run serial,oracle":              `unknown benchmark "oracle"`,
		"-run sqlite -without Redisson":   "unknown contestant",
		"-stores -sentinel":               "choose one",
		"-rounds -1":                      "must be positive",
		"-run serial -into ..":            "add -merge",
		"-merge go.mod":                   "add -run",
		"-run serial -merge go.mod":       "has no results",
		"fleet -store oracle":             "unknown store",
		"fleet -kind latch":               "unknown kind",
		"fleet -with zk":                  "unknown contestant",
		"fleet -clients 8,0":              "positive numbers",
		"fleet -for 0":                    "must be positive",
		"fleet -store redis -others 60":   "needs a SQL server",
		"fleet -store s3 -with peer":      "nothing to measure",
		"fleet -table -turn 1s":           "leave out -turn",
		"fleet -into ..":                  "whole table",
		"fleet -table -store s3 -into ..": "whole table",
		"-into internal":                  "no such file",
	} {
		if err := bench(ctx, strings.Fields(args)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", args, err, want)
		}
	}
}
