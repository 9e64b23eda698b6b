// Package conn sends requests through the MongoDB driver. It adds time limits, rotating
// credentials, recovery from dead connections, and the errors of package driver.
package conn

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"
	"go.mongodb.org/mongo-driver/v2/mongo/readconcern"
	"go.mongodb.org/mongo-driver/v2/mongo/readpref"
	"go.mongodb.org/mongo-driver/v2/x/mongo/driver/topology"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/mongostore/internal/mongourl"
)

// A Client sends requests to one database.
type Client struct {
	Config mongourl.Config // of a borrowed client, only the place and Timeout
	Tasks  *task.Group     // ended by Close

	nameChecked atomic.Bool // see CheckCapitals
	reached     atomic.Bool // a request has succeeded since the last one that found no primary

	spare    *Client                         // see spare.go
	overdue  atomic.Int32                    // the number of overdue requests of patient renewals
	flushing atomic.Pointer[context.Context] // done when the flush is
	mu       sync.Mutex                      // guards login
	login    *login
}

// Open returns a client that connects on first use.
func Open(config mongourl.Config) *Client {
	config.Timeout = cmp.Or(config.Timeout, task.Timeout)
	tasks := task.NewGroup()
	return &Client{Config: config, Tasks: tasks, spare: &Client{Config: config, Tasks: tasks}}
}

// Borrow returns a client that uses the connections of db, but none of its settings.
func Borrow(db *mongo.Database, collection string, timeout time.Duration) *Client {
	config := mongourl.Config{Database: db.Name(), Collection: collection, Timeout: timeout}
	c := Open(config)
	c.login = &login{db: database(db.Client(), db.Name()), ready: make(chan struct{})}
	close(c.login.ready)
	return c
}

// Borrowed reports whether the connections are the user's.
func (c *Client) Borrowed() bool { return c.Config.URI == "" }

func database(client *mongo.Client, name string) *mongo.Database {
	return client.Database(name, options.Database().
		SetRegistry(bson.NewRegistry()).SetBSONOptions(&options.BSONOptions{}).
		SetReadPreference(readpref.Primary()).SetReadConcern(readconcern.Majority()))
}

// Read runs a command that changes nothing on the primary.
func (c *Client) Read(ctx context.Context, cmd bson.D) (bson.Raw, error) {
	return c.run(ctx, false, cmd)
}

// ReadAdmin is like Read in the database admin.
func (c *Client) ReadAdmin(ctx context.Context, cmd bson.D) (reply bson.Raw, err error) {
	err = c.do(ctx, false, func(ctx context.Context, db *mongo.Database) (err error) {
		reply, err = database(db.Client(), "admin").RunCommand(ctx, cmd).Raw()
		return err
	})
	return reply, err
}

// Write runs a command on the primary, and waits until w members have its effect on disk.
func (c *Client) Write(ctx context.Context, cmd bson.D, w any) (bson.Raw, error) {
	return c.run(ctx, true, append(cmd, bson.E{Key: "writeConcern", Value: bson.M{"w": w, "j": true}}))
}

func (c *Client) run(ctx context.Context, writes bool, cmd bson.D) (reply bson.Raw, err error) {
	err = c.do(ctx, writes, func(ctx context.Context, db *mongo.Database) (err error) {
		reply, err = db.RunCommand(ctx, cmd).Raw()
		return err
	})
	return reply, err
}

// Watch opens a change stream on the collection.
func (c *Client) Watch(ctx context.Context, pipeline bson.A, await time.Duration) (stream *mongo.ChangeStream, err error) {
	err = c.do(ctx, false, func(ctx context.Context, db *mongo.Database) (err error) {
		stream, err = db.Collection(c.Config.Collection).Watch(ctx, pipeline, options.ChangeStream().SetMaxAwaitTime(await))
		return err
	})
	return stream, err
}

// CloseStream closes a stream from Watch.
func CloseStream(stream *mongo.ChangeStream) {
	ctx, cancel := context.WithTimeout(context.Background(), farewell)
	defer cancel()
	_ = stream.Close(ctx) // The server also removes idle cursors itself.
}

type request func(context.Context, *mongo.Database) error

func (c *Client) do(ctx context.Context, writes bool, r request) error {
	// A lock must not become part of the caller's transaction.
	ctx, leave, err := c.Tasks.Enter(mongo.NewSessionContext(ctx, nil))
	if err != nil {
		return err
	}
	defer leave()
	if lockerr.IsPatient(ctx) {
		defer c.trackPatient()()
	} else {
		c = c.forShortRequest()
	}
	attempt := func(ctx context.Context) error {
		err := c.send(ctx, r)
		if !writes && !expired(ctx) && (mongo.IsNetworkError(err) || isFailover(Code(err))) {
			err = c.send(ctx, r)
		}
		return c.classify(ctx, err, writes)
	}
	if deadline, ok := ctx.Deadline(); ok && time.Until(deadline) <= c.Config.Timeout {
		return attempt(ctx) // Only the caller can name that limit.
	}
	return lockerr.Request(c.Config.Timeout).Do(ctx, attempt)
}

// send repeats r only while it has had no effect.
func (c *Client) send(ctx context.Context, r request) error {
	if flush := c.flushing.Load(); flush != nil {
		select {
		case <-(*flush).Done():
		case <-ctx.Done():
			return notSent{ctx.Err()}
		}
	}
	var refused []string // passwords
	lookAgain, logInAgain := c.reached.Load(), c.Config.Password != nil
	for {
		l, err := c.connect(ctx)
		if err == nil {
			err = r(ctx, l.db)
		} else if !isLoginFailure(err) {
			return notSent{err}
		}
		switch {
		case err == nil:
			if c.reached.Store(true); c.Config.Password != nil {
				c.Config.Password.Accepted(l.password)
			}
		case expired(ctx):
			if mongo.IsNetworkError(err) && (mongo.IsTimeout(err) || lockerr.IsPatient(ctx)) {
				c.flush(l.db)
			}
		case poolCleared(err) && !inHandshake(err):
			// Another request found its connection broken, and the driver is about to reconnect.
			if c.Tasks.Sleep(ctx, time.Millisecond) == nil {
				continue
			}
		case c.Borrowed():
		case stillConnecting(err), errors.Is(err, mongo.ErrClientDisconnected):
			continue
		case isLoggedOut(err) && logInAgain: // The user was dropped, and may have been created again.
			logInAgain = false
			c.replace(l, c.Config.Password.Candidates()[0])
			continue
		case isLoginFailure(err) && c.Config.Password != nil:
			refused = append(refused, l.password)
			left := slices.DeleteFunc(c.Config.Password.Candidates(), func(p string) bool { return slices.Contains(refused, p) })
			if len(left) > 0 {
				c.replace(l, left[0])
				continue
			}
		case is[topology.ServerSelectionError](err):
			// After a reset, the driver can spend a whole round's checks on its old connection.
			if lookAgain {
				lookAgain = false
				continue
			}
			c.reached.Store(false)
		}
		return err
	}
}

// expired also reads the clock, because a socket can notice the deadline before ctx does.
func expired(ctx context.Context) bool {
	deadline, ok := ctx.Deadline()
	return ctx.Err() != nil || ok && time.Until(deadline) <= 0
}

// flush removes dead connections from the pool after a request got no reply. A firewall
// that has forgotten one has often forgotten all, and each would cost a whole timeout. The
// driver cannot clear its pool, so pings take one connection after another until one works.
func (c *Client) flush(db *mongo.Database) {
	const poolSize, interval = 100, 10 * time.Millisecond
	ctx, cancel := context.WithCancel(c.Tasks.Context()) // closes the connections of unanswered pings
	if !c.flushing.CompareAndSwap(nil, &ctx) {
		cancel()
		return
	}
	c.Tasks.Go(func() {
		defer c.flushing.Store(nil)
		defer cancel()
		for range poolSize {
			c.Tasks.Go(func() {
				_ = db.RunCommand(ctx, bson.M{"ping": 1})
				cancel()
			})
			if c.Tasks.Sleep(ctx, interval) != nil {
				return
			}
		}
	})
}

// Close ends all requests and tasks, and disconnects unless the connections are borrowed.
func (c *Client) Close() {
	c.Tasks.Stop()
	c.Tasks.Wait()
}
