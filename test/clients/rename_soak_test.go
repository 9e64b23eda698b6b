//go:build soak && unix

package clients

import (
	"database/sql"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

// renameStock lasts through all steps.
const renameStock = 120

// A renameShop sells one item while its lock is renamed by docs/guides/rename.md.
type renameShop struct {
	*site
	page  string
	rdb   *redis.Client // has the locks, and the stock if db is nil
	db    *sql.DB
	guard *fence.SQL

	sold       atomic.Int64
	lateWrites map[string]int // the sales of overtaken holders, by language
}

// newRenameShop keeps the stock in "redis", "postgres" or "mysql".
func newRenameShop(t *testing.T, data string) *renameShop {
	s := &renameShop{site: newPythonSite(t, "sqlite"), page: readText(t, root+"/docs/guides/rename.md"), lateWrites: map[string]int{}}
	server := redistest.Start(t, redistest.Spec{})
	s.url, s.rdb = server.URL(), newPausableRedis(t, server.Addr())
	s.env = append(s.env, "HOLDFAST_STORE="+s.url, "DATA_URL="+s.fillStock(data))
	s.linkNodePackages()
	servertest.WriteFile(t, s.dir, "page.py", fencedBlocks(s.page, "python")...)
	servertest.WriteFile(t, s.dir, "page.mjs", `import * as holdfast from "holdfast";`,
		strings.Join(fencedBlocks(s.page, "js"), ""), "export { fenceBoth, takeItem, withBoth };")
	servertest.WriteFile(t, s.dir, "job", "#!/bin/sh", `echo "$HOLDFAST_NAME $HOLDFAST_TOKEN ${OLD_TOKEN:-0}"`, "exec cat >/dev/null")
	s.run(`install job sell.sh
		cp "$ROOT"/test/clients/testdata/rename/seller.* .
		ln -sf "$ROOT/clients/node/node_modules/mysql2" node_modules`)
	return s
}

// fillStock returns the URL of the data.
func (s *renameShop) fillStock(data string) (url string) {
	var err error
	switch data {
	case "redis":
		servertest.Check(s, s.rdb.Set(s.Context(), "stock:7", renameStock, 0).Err())
		return s.url
	case "postgres":
		url = pgtest.Shared(s).DatabaseURL(s)
		s.db, err = sql.Open("pgx", url)
		servertest.Check(s, err)
		s.Cleanup(func() { s.db.Close() })
	case "mysql":
		url = mysqltest.Shared(s).URL(s)
		s.db = mysqltest.Open(s, url)
	}
	_, err = s.db.Exec(fmt.Sprintf("CREATE TABLE item AS SELECT %d AS stock", renameStock))
	servertest.Check(s, err)
	s.guard, err = fence.NewSQL(s.Context(), s.db, fence.Dialect(data), nil)
	servertest.Check(s, err)
	return url
}

// sell reports whether the seller has sold an item.
func (s *renameShop) sell(seller stepSeller, pause func()) bool {
	switch outcome := seller.sell(pause); outcome {
	case "sold":
		s.sold.Add(1)
		return true
	case "sold out", "refused":
	default:
		s.Errorf("%s: the sale ended with %q", seller.language, outcome)
	}
	return false
}

// overtake pauses a holder before its write, expires its locks, and lets a rival sell meanwhile.
func (s *renameShop) overtake(holder, rival stepSeller) {
	overtaken := false
	wroteLate := s.sell(holder, func() {
		servertest.Check(s, s.rdb.Del(s.Context(), "item:7", "lock:item:7").Err())
		overtaken = s.sell(rival, func() {})
	})
	if !overtaken {
		s.Errorf("%s did not overtake %s", rival.language, holder.language)
	}
	if wroteLate {
		s.lateWrites[holder.language]++
	}
}

// rush lets all sellers compete, for at most that many sales each.
func (s *renameShop) rush(sellers []stepSeller, sales int) {
	var all sync.WaitGroup
	for _, seller := range sellers {
		all.Go(func() {
			for range sales {
				if !s.sell(seller, func() {}) {
					return
				}
			}
		})
	}
	all.Wait()
}

// deploy runs the sellers of each step beside those of the step before, and then sells the rest.
func (s *renameShop) deploy(steps []int) {
	exit := func(sellers []stepSeller) {
		for _, seller := range sellers {
			seller.exit()
		}
	}
	running := s.startSellers(0)
	for _, step := range steps {
		started := s.startSellers(step)
		for i := range started {
			rival := (i + 1) % len(started)
			s.overtake(running[i], started[rival])
			s.overtake(started[i], running[rival])
			s.overtake(started[i], started[rival])
		}
		s.rush(slices.Concat(running, started), 3)
		exit(running)
		running = started
	}
	s.rush(running, renameStock)
	exit(running)
	s.Logf("%d of %d items were sold; late writes: %v", s.sold.Load(), renameStock, s.lateWrites)
}

func TestRenamingByTheStepsSellsExactlyTheStock(t *testing.T) {
	t.Parallel()
	for data, steps := range map[string][]int{"redis": {1, 2, 3}, "postgres": {1, 3}, "mysql": {1, 3}} {
		t.Run(data, func(t *testing.T) {
			s := newRenameShop(t, data)
			s.deploy(steps)
			if s.sold.Load() != renameStock {
				t.Error("want exactly the stock to be sold")
			}
		})
	}
}

func TestRenamingWithoutAStepOversells(t *testing.T) {
	t.Parallel()
	for data, plans := range map[string][][]int{"redis": {{2, 3}, {1, 3}}, "postgres": {{3}}, "mysql": {{3}}} {
		for _, steps := range plans {
			t.Run(fmt.Sprint(data, steps), func(t *testing.T) {
				s := newRenameShop(t, data)
				s.deploy(steps)
				if s.sold.Load() <= renameStock || len(s.lateWrites) != 4 {
					t.Error("want too many sales, with a late write from each language and the command")
				}
			})
		}
	}
}
