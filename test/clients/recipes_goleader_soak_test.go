//go:build soak && unix

package clients

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/holdfast-go/holdfast"
)

// This file is a candidate for the Go recipe's leadership, like those in testdata/recipes.

// goCandidateVariable makes TestRecipeForALeaderFailsOverAfterAHang run that candidate.
const goCandidateVariable = "HOLDFAST_TEST_CANDIDATE"

func runGoCandidate() error {
	stop, cancel := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer cancel()
	locks, err := holdfast.Open(stop, os.Getenv("HOLDFAST_STORE"), nil)
	if err != nil {
		return err
	}
	if err := tellBackend(fmt.Sprint("/ready?", os.Getpid())); err != nil {
		return err
	}
	run := lead
	if os.Getenv("FORM") == "renewed" {
		run = leadWithRenewals
	}
	err = run(stop, locks, leaderTTL)
	fmt.Println(err)
	result := "failed"
	switch {
	case errors.Is(err, holdfast.ErrLost):
		result = "LostError"
	case errors.Is(err, holdfast.ErrUnavailable):
		result = "UnavailableError"
	case errors.Is(err, context.Canceled):
		result = "stopped"
	}
	if err := tellBackend("/end?" + result); err != nil {
		return err
	}
	select {} // An exit would hide a lease that is still renewed.
}

func takeTurn(_ context.Context, lease *holdfast.Lease) error {
	if err := tellBackend("/turn"); err != nil {
		return err
	}
	if err := lease.Check(); err != nil {
		return err
	}
	return tellBackend("/write")
}

func leadWithRenewals(ctx context.Context, locks *holdfast.Client, ttl time.Duration) error {
	mutex := locks.Mutex("lock:leader", &holdfast.MutexOptions{TTL: ttl})
	return mutex.Do(ctx, func(ctx context.Context, lease *holdfast.Lease) error {
		for ctx.Err() == nil {
			if err := takeTurn(ctx, lease); err != nil {
				return err
			}
		}
		return ctx.Err()
	})
}
