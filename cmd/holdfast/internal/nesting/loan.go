package nesting

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
)

// A Loan is a lock of an outer run that this run may use.
type Loan struct {
	Lock
	Until time.Time // when the lock expires
	Lent  bool      // the outer run keeps the lock until this process exits
}

// AllLent reports whether outer runs keep all the locks until this process exits.
func AllLent(loans []Loan) bool {
	return !slices.ContainsFunc(loans, func(l Loan) bool { return !l.Lent })
}

// nesting describes the enclosing locks that the store confirmed.
type nesting struct {
	inside bool  // an outer run holds a lock
	same   *Loan // set if that lock is the requested one
}

// Borrow returns a loan for each name if outer runs hold them all, and none if they hold none.
// It refuses to borrow only some, because the rest would be acquired out of order, which can
// deadlock with other runs. It also reports whether an outer run holds any lock.
func Borrow(ctx context.Context, client *holdfast.Client, held []Lock, names []string, k Kind) (loans []Loan, inside bool, err error) {
	var missing string
	for _, name := range names {
		n, err := resolveNesting(ctx, client, held, name, k)
		if err != nil {
			return nil, false, err
		}
		inside = inside || n.inside
		if n.same != nil {
			loans = append(loans, *n.same)
		} else {
			missing = name
		}
		if loans != nil && missing != "" {
			return nil, false, exit.Usagef("an outer run holds lock %q but not %q, so this run could deadlock; give all names to the outer run with --also",
				loans[0].Name, missing)
		}
	}
	return loans, inside, nil
}

// resolveNesting verifies the enclosing locks and borrows the requested one if it is
// among them. Only a shared run can borrow from a shared run. Permits are neither lent nor
// borrowed, so the store refuses a mix of permits and another kind.
func resolveNesting(ctx context.Context, client *holdfast.Client, held []Lock, name string, k Kind) (nesting, error) {
	n, err := verifyNesting(ctx, client, held, name)
	if n.same == nil {
		return n, err
	}
	if n.same.permit() || k.Limit > 0 {
		return nesting{inside: true}, checkOuterPermits(ctx, client, held, name, k)
	}
	if k.Recorded != "" { // A borrowed lock would bypass the period or the election.
		return nesting{}, exit.Usagef("an outer run holds lock %q, which %s cannot share; choose another name", name, k.Recorded)
	}
	if n.same.readOnly() && !k.Shared {
		// This is not exit.Held, which --held-exit and --quiet would hide.
		return nesting{}, exit.Usagef("an outer run holds lock %q with --shared, which cannot be upgraded; add --shared to this run or remove it from the outer one", name)
	}
	if n.same.Lent = askOuter(ctx, n.same.fingerprint()); n.same.Lent {
		return n, nil
	}
	return verifyNesting(ctx, client, held, name) // The outer run may have just released the lock.
}

// checkOuterPermits returns an error if a run would wait for permits of its outer runs.
// It leaves another limit or kind for the store to report.
func checkOuterPermits(ctx context.Context, client *holdfast.Client, held []Lock, name string, k Kind) error {
	hs, err := client.HoldersOf(ctx, name)
	outer := lockjson.UsageOf(slices.DeleteFunc(hs, func(h holdfast.Holder) bool {
		return !slices.ContainsFunc(held, func(o Lock) bool { return o.describes(h) })
	}))
	if outer.Limit == k.Limit && outer.InUse+k.Permits > k.Limit {
		return exit.Usagef("lock %q has %s by outer runs, so this run would wait forever for %d more; raise --limit or choose another name",
			name, output.DescribeUsage(outer), k.Permits)
	}
	return err
}

// verifyNesting checks the entries of held until the store confirms one. It starts
// with the requested name and continues from the innermost lock outward.
func verifyNesting(ctx context.Context, client *holdfast.Client, held []Lock, name string) (nesting, error) {
	var same, others []Lock
	for _, o := range slices.Backward(held) {
		if o.Name == name {
			same = append(same, o)
		} else {
			others = append(others, o)
		}
	}
	for _, o := range append(same, others...) {
		until, ok, err := o.verify(ctx, client)
		rejected := errors.Is(err, holdfast.ErrKind) || lockerr.IsPermanentRefusal(err)
		if rejected && o.Name != name {
			continue // The lock is in another store, and this store rejects its name.
		}
		if err != nil {
			return nesting{}, err
		}
		if ok && o.Name == name {
			return nesting{inside: true, same: &Loan{Lock: o, Until: until}}, nil
		}
		if ok {
			return nesting{inside: true}, nil
		}
	}
	return nesting{}, nil
}
