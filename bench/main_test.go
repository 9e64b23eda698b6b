package main

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/bench/internal/workloads"
	"github.com/holdfast-go/holdfast/test/testutil/servertest"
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
		"-stores mysql":                 "unexpected argument",
		"-run serial,oracle":            `unknown benchmark "oracle"`,
		"-run sqlite -without Redisson": "unknown contestant",
		"-stores -sentinel":             "choose one",
		"-rounds -1":                    "must be positive",
		"-run serial -into ..":          "add -merge",
		"-merge go.mod":                 "add -run",
		"-run serial -merge go.mod":     "has no results",
		"-into internal":                "no such file",
	} {
		if err := bench(ctx, strings.Fields(args)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", args, err, want)
		}
	}
}
