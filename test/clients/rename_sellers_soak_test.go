//go:build soak && unix

package clients

import (
	"bufio"
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// withBoth is a block of docs/guides/rename.md.
func withBoth(ctx context.Context, locks *holdfast.Client, name string, work func(ctx context.Context, old, renamed fence.Lease) error) error {
	return locks.Do(ctx, name, func(ctx context.Context, old *holdfast.Lease) error {
		return locks.Do(ctx, "lock:"+name, func(ctx context.Context, renamed *holdfast.Lease) error {
			return work(ctx, old, renamed)
		})
	})
}

// fenceBoth is a block of the same page.
func fenceBoth(ctx context.Context, guard *fence.SQL, tx *sql.Tx, old, renamed fence.Lease) error {
	if err := guard.CheckTx(ctx, tx, old); err != nil {
		return err
	}
	return guard.CheckTx(ctx, tx, renamed)
}

// A stepSeller runs the code of one step of that page. Step 0 is the code before the renaming.
type stepSeller struct {
	language string
	// sell calls pause between its read and its write. It returns "sold", "sold out" or "refused".
	sell func(pause func()) string
	exit func()
}

// onlyName has the steps with one name. Their sellers pass its lease as both the old and the new one.
var onlyName = map[int]string{0: "item:7", 3: "lock:item:7"}

func (s *renameShop) startSellers(step int) []stepSeller {
	return []stepSeller{
		s.startGoSeller(step),
		s.startProgramSeller("Python", fmt.Sprint("exec python3 seller.py ", step)),
		s.startProgramSeller("Node", fmt.Sprint("exec node seller.mjs ", step)),
		s.commandSeller(step),
	}
}

func (s *renameShop) startGoSeller(step int) stepSeller {
	locks := s.client()
	sell := func(pause func()) (outcome string) {
		// Like a paused process, these copies do not notice the end of their leases.
		work := func(_ context.Context, old, renamed fence.Lease) error {
			outcome = s.take(step, fence.Token(old.Name(), old.Token()), fence.Token(renamed.Name(), renamed.Token()), pause)
			return nil
		}
		var err error
		if name, ok := onlyName[step]; ok {
			err = locks.Do(s.Context(), name, func(ctx context.Context, lease *holdfast.Lease) error { return work(ctx, lease, lease) })
		} else {
			err = withBoth(s.Context(), locks, "item:7", work)
		}
		return cmp.Or(outcome, fmt.Sprint(err))
	}
	return stepSeller{"Go", sell, func() { _ = locks.Close(s.Context()) }}
}

// startProgramSeller starts a program that tries a sale for each line of its input, and prints the
// outcome. Before its write, it prints "paused" and waits for another line.
func (s *renameShop) startProgramSeller(language, command string) stepSeller {
	ask, exit := s.converse(command)
	sell := func(pause func()) string {
		if reply := ask(); reply != "paused" {
			return reply
		}
		pause()
		return ask()
	}
	return stepSeller{language, sell, exit}
}

// commandSeller sells with the tokens that the command gives its job, while that job runs.
func (s *renameShop) commandSeller(step int) stepSeller {
	command := fencedBlocks(s.page, "sh")[0]
	if name, ok := onlyName[step]; ok {
		command = "holdfast run " + name + " -- ./sell.sh"
	}
	sell := func(pause func()) string {
		ask, exit := s.converse("exec " + command)
		defer exit()
		var name string
		var token, oldToken int64
		if _, err := fmt.Sscan(ask(), &name, &token, &oldToken); err != nil {
			return err.Error()
		}
		old, renamed := fence.Token("item:7", oldToken), fence.Token(name, token)
		if name == onlyName[step] {
			old = renamed
		}
		return s.take(step, old, renamed, pause)
	}
	return stepSeller{"the command", sell, func() {}}
}

// converse starts a command. ask sends it a line and returns its next line, and exit ends its input.
func (s *renameShop) converse(command string) (ask func() string, exit func()) {
	cmd := s.command(command)
	cmd.Stderr = s.Output()
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	servertest.Check(s, cmp.Or(inErr, outErr, cmd.Start()))
	replies := bufio.NewReader(out)
	ask = func() string {
		fmt.Fprintln(in)
		reply, _ := replies.ReadString('\n')
		return strings.TrimSpace(reply)
	}
	return ask, func() {
		in.Close()
		_ = cmd.Wait() // A run fails if the test has expired its lock.
	}
}

// take tries a sale under both leases, and returns its outcome.
func (s *renameShop) take(step int, old, renamed fence.Lease, pause func()) string {
	ctx := context.WithValue(s.Context(), beforeFencedKey{}, func(cmd redis.Cmder) {
		if slices.Contains(cmd.Args(), any("SET")) {
			pause()
		}
	})
	var took bool
	var err error
	switch {
	case s.db != nil:
		took, err = s.takeFromSQL(old, renamed, pause)
	case step == 2:
		took, err = takeItem(ctx, s.rdb, "stock:7", renamed, old)
	default:
		took, err = takeItem(ctx, s.rdb, "stock:7", old, renamed)
	}
	switch {
	case errors.Is(err, fence.ErrStale):
		return "refused"
	case err != nil:
		return err.Error()
	case took:
		return "sold"
	}
	return "sold out"
}

// takeFromSQL pauses between two transactions, because a pause inside one only blocks the next holder.
func (s *renameShop) takeFromSQL(old, renamed fence.Lease, pause func()) (bool, error) {
	var left int
	err := s.transact(old, renamed, func(tx *sql.Tx) error { return tx.QueryRow("SELECT stock FROM item").Scan(&left) })
	if err != nil || left <= 0 {
		return false, err
	}
	pause()
	err = s.transact(old, renamed, func(tx *sql.Tx) error {
		_, err := tx.Exec(fmt.Sprint("UPDATE item SET stock = ", left-1))
		return err
	})
	return err == nil, err
}

func (s *renameShop) transact(old, renamed fence.Lease, work func(*sql.Tx) error) error {
	tx, err := s.db.BeginTx(s.Context(), nil)
	if err != nil {
		return err
	}
	defer func() { _ = tx.Rollback() }()
	if err := fenceBoth(s.Context(), s.guard, tx, old, renamed); err != nil {
		return err
	}
	if err := work(tx); err != nil {
		return err
	}
	return tx.Commit()
}
