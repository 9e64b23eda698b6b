//go:build soak && unix

package clients

import (
	"context"
	"errors"
	"os"
	"time"

	"github.com/holdfast-go/holdfast"
)

// This file is a candidate in Go, like leader.py and leader.mjs in testdata.

// goCandidateVariable makes TestLeaderWithoutProgressIsReplaced run that candidate.
const goCandidateVariable = "HOLDFAST_TEST_CANDIDATE"

func runGoCandidate() error {
	ctx := context.Background()
	ttl, ttlErr := time.ParseDuration(os.Getenv("TTL") + "s")
	timeout, timeoutErr := time.ParseDuration(os.Getenv("PROGRESS_TIMEOUT") + "s")
	locks, err := holdfast.Open(ctx, os.Getenv("HOLDFAST_STORE"), nil)
	if err := errors.Join(ttlErr, timeoutErr, err, tellCandidatesTest("ready")); err != nil {
		return err
	}
	election := locks.Election("leader", &holdfast.ElectionOptions{TTL: ttl, ProgressTimeout: timeout})
	for {
		if err := election.Do(ctx, "go", leadInGo); !errors.Is(err, holdfast.ErrNoProgress) {
			return errors.Join(err, tellCandidatesTest("end?other"))
		}
		if err := tellCandidatesTest("end?no_progress"); err != nil {
			return err
		}
	}
}

func leadInGo(ctx context.Context, lease *holdfast.Lease) error {
	for {
		_, order, err := fetch(os.Getenv("BACKEND") + "/turn")
		if order == "idle" {
			<-ctx.Done()
		}
		if err := errors.Join(err, lease.Progress()); err != nil {
			return err
		}
		if err := tellCandidatesTest("write"); err != nil {
			return err
		}
	}
}

func tellCandidatesTest(step string) error {
	_, _, err := fetch(os.Getenv("BACKEND") + "/" + step)
	return err
}
