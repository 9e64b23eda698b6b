package conn

import (
	"context"
	"errors"
	"time"

	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/holdfast-go/holdfast/internal/task"
)

const (
	// selectionRound is how long the driver looks for a primary before send decides whether
	// to go on. The driver checks each server twice in that time.
	selectionRound = time.Second

	// minConnectTimeout also limits the driver's heartbeats. If one fails, so do all requests in flight.
	minConnectTimeout = 10 * time.Second

	// farewell limits a request that only lets the server free something earlier.
	farewell = 200 * time.Millisecond
)

// A login is a client of the driver. Its password is fixed, so another needs a new login.
type login struct {
	password string
	retire   context.CancelFunc

	ready chan struct{} // closed once db or err is set
	db    *mongo.Database
	err   error
}

// connect returns the current login, and starts one if there is none.
func (c *Client) connect(ctx context.Context) (*login, error) {
	c.mu.Lock()
	if c.login == nil {
		password := ""
		if c.Config.Password != nil {
			password = c.Config.Password.Candidates()[0]
		}
		c.start(password)
	}
	l := c.login
	c.mu.Unlock()
	select {
	case <-l.ready:
		return l, l.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// replace retires old, unless another request has done so.
func (c *Client) replace(old *login, password string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.login == old || c.login == nil {
		old.retire()
		c.start(password)
	}
}

// start needs c.mu.
func (c *Client) start(password string) {
	ctx, retire := context.WithCancel(c.Tasks.Context())
	l := &login{password: password, retire: retire, ready: make(chan struct{})}
	c.login = l
	c.Tasks.Go(func() {
		defer retire()
		// The driver's SRV lookups take no context.
		client, err := task.Abandon(ctx, func() (*mongo.Client, error) { return c.newDriver(password) }, disconnect)
		if l.err = err; err != nil {
			c.mu.Lock()
			c.login = nil
			c.mu.Unlock()
			close(l.ready)
			return
		}
		l.db = database(client, c.Config.Database)
		close(l.ready)
		<-ctx.Done()
		_ = c.Tasks.Sleep(context.Background(), c.Config.Timeout) // for its last requests; Close skips this
		disconnect(client)
	})
}

func (c *Client) newDriver(password string) (*mongo.Client, error) {
	o := options.Client().SetAppName("holdfast").SetConnectTimeout(max(c.Config.Timeout, minConnectTimeout)).
		SetServerSelectionTimeout(selectionRound).SetDialer(dialer{c.Config.TLS}).ApplyURI(c.Config.URI)
	o.TLSConfig = nil // see dialer
	if o.Auth != nil && password != "" {
		o.Auth.Password = password
	}
	client, err := mongo.Connect(o)
	if mentions(err, "error parsing uri") { // The driver hides the cause, but all else has been checked.
		err = errors.New("the DNS gave no valid SRV and TXT records; check the name, or list the servers after mongodb://")
	}
	return client, err
}

func disconnect(client *mongo.Client) {
	ctx, cancel := context.WithTimeout(context.Background(), farewell)
	defer cancel()
	_ = client.Disconnect(ctx)
}
