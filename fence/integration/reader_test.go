package integration_test

import (
	"context"
	"database/sql"
	"errors"
	"io"
	"log"
	"math"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
)

// passReader presents a reader's lease to g.
func passReader(g fence.Guard, l fence.Lease) error {
	return g.RRun(context.Background(), l, func() error { return nil })
}

func TestReaders(t *testing.T) { eachResource(t, testReaders) }

func testReaders(t *testing.T, r resource) {
	view := func(l fence.Lease) error {
		_, err := r.view(l, nil)
		return err
	}
	// Readers pass in any order, and the greatest token keeps earlier writers out.
	for _, n := range []int64{10, 8, 2, 9} {
		want(t, view(token(n)), nil)
	}
	want(t, r.write(token(9), 1), fence.ErrStale)
	want(t, view(token(2)), nil)

	want(t, r.write(token(11), 7), nil)
	want(t, view(token(10)), fence.ErrStale)

	// A downgraded writer reads beside later readers, but can no longer write.
	want(t, view(token(11)), nil)
	want(t, r.write(token(11), 8), nil)
	equal(t, "a later reader's value", must(r.view(token(12), nil)), 8)
	equal(t, "the downgraded writer's value", must(r.view(token(11), nil)), 8)
	want(t, r.write(token(11), 9), fence.ErrStale)

	want(t, view(token(math.MaxInt64)), nil)
	want(t, r.write(token(math.MaxInt64-1), 9), fence.ErrStale)
	want(t, view(fence.Token("b", 1)), nil)
	want(t, view(nil), holdfast.ErrInvalid)
	want(t, view(token(0)), holdfast.ErrInvalid)
}

// Each writer stores its token. An accepted reader must get that of the last accepted
// writer before it.
func TestConcurrentReaders(t *testing.T) { eachResource(t, testConcurrentReaders) }

func testConcurrentReaders(t *testing.T, r resource) {
	rounds := testutil.Rounds(t, 4, 20)
	values, writers := make([]*int, workers*rounds+1), make([]bool, workers*rounds+1)
	var last atomic.Int64
	var wg sync.WaitGroup
	for range workers {
		wg.Go(func() {
			for range rounds {
				n := last.Add(1)
				var err error
				if n%3 == 0 {
					err = r.write(token(n), int(n))
					writers[n] = err == nil
				} else if value, viewErr := r.view(token(n), nil); viewErr == nil {
					values[n] = &value
				} else {
					err = viewErr
				}
				if err != nil && !errors.Is(err, fence.ErrStale) && !errors.Is(err, io.EOF) { // RHandler aborts
					t.Error(err)
				}
			}
		})
	}
	wg.Wait()
	written := 0
	for n, value := range values {
		if writers[n] {
			written = n
		} else if value != nil && *value != written {
			t.Errorf("reader %d got the value of writer %d, want that of %d", n, *value, written)
		}
	}
}

// While a reader works, other readers pass. A later writer does too, without being seen.
func TestSQLReaderDelaysNobody(t *testing.T) {
	test := func(t *testing.T, r resource, wantErr error) {
		n, err := r.view(token(2), func() {
			done := make(chan error, 1)
			go func() {
				_, later := r.view(token(3), nil)
				_, earlier := r.view(token(1), nil)
				done <- errors.Join(later, earlier, r.write(token(4), 4))
			}()
			want(t, testutil.Receive(t, "the other calls", done), nil)
		})
		if want(t, err, wantErr); err == nil {
			equal(t, "the value", n, 0)
		}
	}
	eachDatabase(t, func(t *testing.T, d database) {
		if !strings.HasSuffix(t.Name(), "sqlite-delete") { // There a snapshot blocks commits.
			test(t, sqlResource(t, d, sql.LevelDefault), nil)
			test(t, sqlResource(t, d, sql.LevelSerializable), nil)
		}
		test(t, guardResource(t, d.guard(t, nil)), fence.ErrStale)
	})
	t.Run("pgx", func(t *testing.T) { test(t, pgxResource(t, pgx.ReadCommitted), nil) })
}

func TestSQLReaderWaitsForEarlierWriter(t *testing.T) {
	d := openPostgres(t, postgresURL(t))
	for _, r := range []resource{sqlResource(t, d, sql.LevelDefault), guardResource(t, d.guard(t, nil))} {
		got := make(chan int, 1)
		must(r.update(token(1), func(int) int {
			go func() { got <- must(r.view(token(2), nil)) }()
			testutil.Eventually(t, "the reader waits", func() bool {
				return len(got) > 0 || d.number(t, "SELECT count(*) FROM pg_stat_activity WHERE usename = user AND wait_event_type = 'Lock'") > 0
			})
			return 5
		}))
		equal(t, "the value", testutil.Receive(t, "the reader", got), 5)
	}
}

func TestSQLReaderWritesOnlyNewTokens(t *testing.T) {
	d := openMySQL(t, mysqltest.Shared(t).URL(t))
	g := d.guard(t, nil)
	must(d.Exec("CREATE TRIGGER updates BEFORE UPDATE ON holdfast_fence FOR EACH ROW SET NEW.uses = OLD.uses + 1"))
	for _, n := range []int64{5, 5, 4, 6, 6} {
		want(t, passReader(g, token(n)), nil)
	}
	equal(t, "updates", d.number(t, "SELECT uses FROM holdfast_fence"), 1)
	wantText(t, g.RDo(t.Context(), token(6), func(tx *sql.Tx) error {
		_, err := tx.Exec("DELETE FROM holdfast_fence")
		return err
	}), "READ ONLY")
	equal(t, "connections in use", d.Stats().InUse, 0)
}

func TestSQLRCheck(t *testing.T) {
	eachDatabase(t, func(t *testing.T, d database) {
		g := d.guard(t, nil)
		want(t, pass(g, token(2)), nil)
		for _, n := range []int64{4, 3, 2} {
			tx := must(d.Begin())
			want(t, g.RCheck(t.Context(), tx, token(n)), nil)
			want(t, tx.Commit(), nil)
		}
		want(t, pass(g, token(3)), fence.ErrStale)
		tx := must(d.Begin())
		want(t, g.RCheck(t.Context(), tx, token(1)), fence.ErrStale)
		want(t, tx.Commit(), sql.ErrTxDone)
	})
}

func TestMemoryReaders(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, results := new(fence.Memory), make(chan string, 2)
		report := func(s string) func() error {
			return func() error {
				results <- s
				return nil
			}
		}
		want(t, g.RRun(t.Context(), token(2), func() error {
			want(t, passReader(g, token(3)), nil)
			want(t, pass(g, token(1)), fence.ErrStale)
			ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
			defer cancel()
			want(t, g.Run(ctx, token(4), report("canceled")), context.DeadlineExceeded)

			go g.Run(t.Context(), token(5), report("writer"))
			synctest.Wait()
			go g.RRun(t.Context(), token(5), report("reader"))
			synctest.Wait()
			equal(t, "calls beside the reader", len(results), 0)
			return nil
		}), nil)
		equal(t, "the order", <-results+" "+<-results, "writer reader")

		equal(t, "the panic", recovered(func() { g.RRun(t.Context(), token(6), func() error { panic("fn") }) }), "fn")
		want(t, pass(g, token(7)), nil)
	})
}

func TestMemoryForgetsWriter(t *testing.T) {
	g := &fence.Memory{MaxNames: 1}
	want(t, pass(g, token(5)), nil)
	want(t, pass(g, fence.Token("b", 1)), nil)
	want(t, passReader(g, token(6)), nil)
	wantText(t, passReader(g, token(4)), "raise MaxNames")
}

// A response that is too large for the server's buffers must not be complete either.
func TestRHandlerAbortsOverlappedResponse(t *testing.T) {
	g, body := openSQLite(t, "wal").guard(t, nil), strings.Repeat("0123456789", 10_000)
	s := httptest.NewUnstartedServer(fence.RHandler(g, lockA, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Length", strconv.Itoa(len(body)))
		for _, part := range []string{body[:1], "", body[1:]} {
			w.Write([]byte(part))
		}
		if r.URL.Path == "/overlap" {
			equal(t, "the writer's error", pass(g, token(2)), nil)
		}
	})))
	s.Config.ErrorLog = log.New(io.Discard, "", 0)
	s.Start()
	defer s.Close()
	get := func(path string) (string, error) {
		resp, err := fence.Client(s.Client(), token(1)).Get(s.URL + path)
		if err != nil {
			return "", err
		}
		defer resp.Body.Close()
		text, err := io.ReadAll(resp.Body)
		return string(text), err
	}
	equal(t, "the body is intact", must(get("/")) == body, true)
	_, err := get("/overlap")
	want(t, err, io.ErrUnexpectedEOF)
	_, err = get("/")
	want(t, err, fence.ErrStale)
}
