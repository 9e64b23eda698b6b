//go:build soak && unix

package orm

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	mysqldriver "github.com/go-sql-driver/mysql"
	"gorm.io/driver/mysql"
	"gorm.io/gorm"
	"gorm.io/gorm/logger"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
	_ "github.com/holdfast-go/holdfast/store/redisstore"
)

// This file runs the flash sale of guides/fencing.md in two processes.

type Item struct {
	ID    string
	Stock int
}

type Order struct {
	ID     int
	ItemID string
}

var errSoldOut = errors.New("sold out")

func newGuard(ctx context.Context, db *gorm.DB) (*fence.SQL, error) {
	pool, err := db.DB()
	if err != nil {
		return nil, err
	}
	return fence.NewSQL(ctx, pool, fence.MySQL, nil)
}

func sell(ctx context.Context, locks *holdfast.Client, guard *fence.SQL, db *gorm.DB, id string) (sold bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute) // limits the wait and the work
	defer cancel()
	err = locks.Do(ctx, "lock:item:"+id, func(ctx context.Context, lease *holdfast.Lease) error {
		err := db.WithContext(ctx).Transaction(func(tx *gorm.DB) error {
			if err := guard.CheckTx(ctx, tx, lease); err != nil {
				return err
			}
			var item Item
			if err := tx.First(&item, "id = ?", id).Error; err != nil {
				return err
			}
			if item.Stock <= 0 {
				return errSoldOut
			}
			if err := tx.Model(&item).Update("stock", item.Stock-1).Error; err != nil {
				return err
			}
			return tx.Create(&Order{ItemID: id}).Error
		})
		sold = err == nil
		return err
	})
	return sold, err
}

const stock = 50

func TestMain(m *testing.M) {
	if os.Getenv("SELLER_DSN") == "" {
		m.Run()
		return
	}
	runSeller()
}

// runSeller sells until nothing is left, and prints the number of its sales.
func runSeller() {
	ctx := context.Background()
	if statement := os.Getenv("SELLER_PAUSE"); statement != "" {
		pause := sync.OnceFunc(stopProcess)
		mysqldriver.RegisterDialContext("tcp", func(ctx context.Context, addr string) (net.Conn, error) {
			conn, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
			return pausingConn{conn, []byte(statement), pause}, err
		})
	}
	config := &gorm.Config{PrepareStmt: os.Getenv("SELLER_PREPARE") == "true", Logger: logger.Discard}
	db := must(gorm.Open(mysql.Open(os.Getenv("SELLER_DSN")), config))
	guard := must(newGuard(ctx, db))
	locks := must(holdfast.Open(ctx, os.Getenv("SELLER_STORE"), nil))
	defer locks.Close(ctx)
	var sales atomic.Int64
	var wg sync.WaitGroup
	for range 4 {
		wg.Go(func() {
			for {
				sold, err := sell(ctx, locks, guard, db, "hat")
				if sold {
					sales.Add(1)
				}
				switch {
				case errors.Is(err, errSoldOut):
					return
				case err != nil && !errors.Is(err, holdfast.ErrLost):
					panic(err)
				}
			}
		})
	}
	wg.Wait()
	fmt.Println(sales.Load())
}

// stopProcess returns when the test has resumed this process.
func stopProcess() {
	resumed := make(chan os.Signal, 1)
	signal.Notify(resumed, syscall.SIGCONT)
	fmt.Println("paused")
	syscall.Kill(os.Getpid(), syscall.SIGSTOP)
	<-resumed
}

// A pausingConn pauses when a statement is about to be sent, so that no context can hold it back.
type pausingConn struct {
	net.Conn
	statement []byte
	pause     func()
}

func (c pausingConn) Write(p []byte) (int, error) {
	if bytes.Contains(p, c.statement) {
		c.pause()
	}
	return c.Conn.Write(p)
}

type seller struct {
	*exec.Cmd
	out *bufio.Reader
}

func startSeller(t *testing.T, env ...string) seller {
	ctx, cancel := context.WithTimeout(t.Context(), testutil.Timeout)
	cmd := exec.CommandContext(ctx, os.Args[0])
	cmd.Env, cmd.Stderr = append(os.Environ(), env...), os.Stderr
	out := must(cmd.StdoutPipe())
	servertest.Check(t, cmd.Start())
	t.Cleanup(func() {
		cancel()
		cmd.Wait()
	})
	return seller{cmd, bufio.NewReader(out)}
}

func (s seller) scan(t *testing.T, value any) {
	t.Helper()
	_, err := fmt.Fscanln(s.out, value)
	servertest.Check(t, err)
}

func TestSaleSellsItsStockWhileAHolderIsPaused(t *testing.T) {
	var wg sync.WaitGroup // Each case mostly waits for the default TTL to pass.
	for _, statement := range []string{"START TRANSACTION", "INSERT INTO `holdfast_fence`", "UPDATE `items`", "COMMIT"} {
		for _, prepare := range []bool{false, true} {
			wg.Go(func() {
				t.Run(fmt.Sprint(statement, "/prepare=", prepare), func(t *testing.T) { testSale(t, statement, prepare) })
			})
		}
	}
	wg.Wait()
}

func testSale(t *testing.T, pausedAt string, prepare bool) {
	redis, url := redistest.Start(t, redistest.Spec{}), mysqltest.Shared(t).URL(t)
	db := must(gorm.Open(mysql.New(mysql.Config{Conn: mysqltest.Open(t, url)})))
	servertest.Check(t, errors.Join(db.AutoMigrate(&Item{}, &Order{}), db.Create(&Item{"hat", stock}).Error))
	env := []string{"SELLER_DSN=" + mysqltest.Config(t, url).FormatDSN(), "SELLER_STORE=" + redis.URL(), fmt.Sprint("SELLER_PREPARE=", prepare)}

	first := startSeller(t, append(env, "SELLER_PAUSE="+pausedAt)...)
	first.scan(t, new(string))
	second := startSeller(t, env...)
	count := func(query string) (n int) {
		servertest.Check(t, db.Raw(query).Scan(&n).Error)
		return n
	}
	testutil.Eventually(t, "the second seller has the lock, and sells or waits for a row", func() bool {
		const waiting = `SELECT COUNT(*) FROM information_schema.processlist
			WHERE db = DATABASE() AND state IN ('update', 'updating') AND time >= 1`
		return count("SELECT COUNT(*) FROM orders") >= stock/2 || count(waiting) > 0
	})
	servertest.Check(t, first.Process.Signal(syscall.SIGCONT))

	var a, b int
	first.scan(t, &a)
	second.scan(t, &b)
	orders, left := count("SELECT COUNT(*) FROM orders"), count("SELECT stock FROM items")
	if a+b != stock || orders != stock || left != 0 {
		t.Errorf("the sellers report %d and %d sales of %d items; there are %d orders, and %d items are left", a, b, stock, orders, left)
	}
}
