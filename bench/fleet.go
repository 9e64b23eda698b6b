package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/bench/internal/contestants"
	"github.com/holdfast-go/holdfast/bench/internal/reports"
	"github.com/holdfast-go/holdfast/bench/internal/workloads"
)

// fleetOptions are the flags of the subcommand fleet.
type fleetOptions struct {
	plan       workloads.FleetPlan
	table      bool
	json, into string
}

func benchFleets(ctx context.Context, args []string) error {
	o, err := parseFleetOptions(args)
	if err != nil {
		return err
	}
	if _, err := prepareFiles(options{stores: true, into: o.into}, reports.FleetSuite()); err != nil {
		return err
	}
	began := time.Now()
	reports.PrintFleetHeader(os.Stdout)
	r := reports.Report{Results: o.plan.Run(ctx, func(results *workloads.Results, b workloads.Benchmark, c workloads.Cell) {
		reports.Report{Results: results}.PrintCell(os.Stdout, b, c)
	})}
	if o.table {
		fmt.Print("\n", r.FleetTable(o.plan.Stores))
		args = []string{"-table"} // the page must not show local paths
	}
	r.Runs = []string{reports.DescribeRun(began, append([]string{"fleet"}, args...))}
	if o.json != "" {
		err = r.Save(o.json)
	}
	if o.into != "" && ctx.Err() == nil {
		err = errors.Join(err, reports.FleetSuite().Publish(o.into, r))
	}
	return errors.Join(err, r.Failure(), ctx.Err())
}

func parseFleetOptions(args []string) (o fleetOptions, err error) {
	var cell workloads.Cell
	p := &o.plan
	flags := flag.NewFlagSet("bench fleet", flag.ExitOnError)
	stores := flags.String("store", "", "comma-separated `stores` (default all)")
	kinds := flags.String("kind", "mutex,fair,semaphore,election", "comma-separated `kinds`: "+strings.Join(contestants.FleetKinds, ", "))
	clients := flags.String("clients", "2,8,40,80", "comma-separated `numbers` of clients")
	with := flags.String("with", "tree,release,peer", "comma-separated `contestants`; peer is the server's usual lock")
	flags.IntVar(&cell.Names, "names", 1, "divide the clients among this many names")
	flags.DurationVar(&cell.Turn, "turn", 5*time.Millisecond, "length of a turn")
	flags.IntVar(&cell.Long, "long", 40, "one turn in twenty is longer by this `factor`; 1 gives equal turns")
	flags.DurationVar(&p.Delay, "delay", time.Millisecond, "the network's delay each way")
	flags.BoolVar(&p.Room, "room", false, "raise a SQL server's connection limit from its default to 1,000")
	flags.IntVar(&p.Others, "others", 0, "number of connections that an application holds on a SQL server")
	flags.DurationVar(&cell.WarmUp, "warmup", 2*time.Second, "time for which the clients run before each round")
	flags.DurationVar(&cell.Duration, "for", 5*time.Second, "duration of a round")
	flags.IntVar(&p.Rounds, "rounds", 1, "number of rounds, in which the contestants alternate")
	flags.BoolVar(&o.table, "table", false, `measure the table "Many processes" of docs/reference/performance.md`)
	flags.StringVar(&o.into, "into", "", "write that table into the repository at this `directory`")
	flags.StringVar(&o.json, "json", "", "write all measurements to this `file`")
	flags.Parse(args)
	flags.Visit(func(f *flag.Flag) {
		if o.table && !slices.Contains([]string{"table", "store", "into", "json"}, f.Name) {
			err = fmt.Errorf("-table has its own settings; leave out -%s", f.Name)
		}
	})
	switch {
	case flags.NArg() > 0:
		err = fmt.Errorf("unexpected argument %q; separate a flag's values with commas", flags.Arg(0))
	case min(p.Rounds, cell.Names, cell.Long) <= 0 || cell.Duration <= 0:
		err = errors.New("-rounds, -names, -long and -for must be positive")
	case min(cell.Turn, cell.WarmUp, p.Delay) < 0 || p.Others < 0:
		err = errors.New("-turn, -warmup, -delay and -others must not be negative")
	case o.into != "" && (!o.table || *stores != ""):
		err = errors.New("-into needs the whole table; use -table without -store")
	}
	var storeErr, cellErr error
	p.With = splitList(*with)
	p.Stores, storeErr = selectStores(splitList(*stores))
	p.Cells, cellErr = varyCell(cell, splitList(*kinds), splitList(*clients))
	if o.table {
		*p = reports.FleetTablePlan(p.Stores)
	}
	return o, cmp.Or(err, storeErr, cellErr, checkNames("contestant", p.With, workloads.FleetRoles), p.Check())
}

func selectStores(names []string) (stores []workloads.Store, err error) {
	var known []string
	for _, s := range workloads.ComparedStores {
		known = append(known, s.Name)
		if len(names) == 0 || slices.Contains(names, s.Name) {
			stores = append(stores, s)
		}
	}
	return stores, checkNames("store", names, known)
}

// varyCell returns a copy of c for each kind and number of clients.
func varyCell(c workloads.Cell, kinds, clients []string) (cells []workloads.Cell, err error) {
	for _, kind := range kinds {
		for _, number := range clients {
			n, err := strconv.Atoi(number)
			if err != nil || n <= 0 {
				return nil, fmt.Errorf("-clients has %q; give positive numbers", number)
			}
			c.Kind, c.Clients = kind, n
			cells = append(cells, c)
		}
	}
	return cells, checkNames("kind", kinds, contestants.FleetKinds)
}

func checkNames(kind string, names, known []string) error {
	for _, name := range names {
		if !slices.Contains(known, name) {
			return unknown(kind, name, slices.Clone(known))
		}
	}
	return nil
}
