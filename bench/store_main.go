package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// benchStores is the main function of -stores.
func benchStores(ctx context.Context, o options) error {
	p, err := newStorePlan(o)
	if err != nil {
		return err
	}
	sync, err := syncTime(os.TempDir())
	if err != nil {
		return err
	}
	if o.profiles != "" {
		if err := os.MkdirAll(o.profiles, 0o777); err != nil {
			return err
		}
	}
	r, err := p.run(ctx)
	if o.json != "" {
		err = errors.Join(err, writeJSON(o.json, r.rows))
	}
	if err != nil {
		return err
	}
	if !o.markdown && o.into == "" {
		for _, w := range p.workloads {
			r.details(w).plain(os.Stdout)
		}
		r.targets().plain(os.Stdout)
		return r.failure()
	}
	var comparison, targets strings.Builder
	r.comparison().markdown(&comparison)
	targets.WriteString(r.environment(sync))
	r.targets().markdown(&targets)
	fmt.Print(comparison.String(), targets.String())
	if err := r.failure(); err != nil || o.into == "" {
		return err
	}
	return errors.Join(
		replaceSection(filepath.Join(o.into, "stores", "README.md"), "comparison", comparison.String()),
		replaceSection(filepath.Join(o.into, "performance.md"), "targets", targets.String()))
}

func newStorePlan(o options) (p storePlan, err error) {
	rounds, duration, run := 7, 500*time.Millisecond, ""
	if o.quick {
		rounds, duration, run = 5, 300*time.Millisecond, "parallel,serial,contended,held"
	}
	p = storePlan{rounds: cmp.Or(o.rounds, rounds), sizes: fullSizes(), profiles: o.profiles, progress: os.Stderr}
	p.sizes.For, p.sizes.WarmUp = cmp.Or(o.duration, duration), 100*time.Millisecond
	if p.stores, err = choose(stores(), o.store, findStore); err != nil {
		return p, err
	}
	if p.workloads, err = choose(storeWorkloads(), cmp.Or(o.run, run), findStoreWorkload); err != nil {
		return p, err
	}
	p.workloads = slices.DeleteFunc(p.workloads, func(w workload) bool { return len(p.entrants(w)) == 0 })
	if len(p.workloads) == 0 {
		return p, fmt.Errorf("%s does not apply to %s; choose another workload or store", o.run, o.store)
	}
	return p, nil
}
