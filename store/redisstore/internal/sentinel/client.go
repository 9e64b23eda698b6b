package sentinel

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
)

// The channels of a sentinel. "-failover-abort-not-elected" is not among them, because another
// sentinel may have been elected.
const (
	tryFailover    = "+try-failover"
	promoted       = "+promoted-slave"
	switchMaster   = "+switch-master"
	abortNoReplica = "-failover-abort-no-good-slave"
	abortTimeout   = "-failover-abort-slave-timeout"
	newSentinel    = "+sentinel"
)

var channels = []string{tryFailover, promoted, switchMaster, abortNoReplica, abortTimeout, newSentinel}

// beforePromotion has the values of failover-state in which the outcome is still open.
var beforePromotion = []string{"wait_start", "select_slave", "send_slaveof_noone", "wait_promotion"}

var errChannelsRefused = errors.New("the sentinel refuses all channels")

// pingAfter is how long a subscription may be silent before it is tested.
const pingAfter = 5 * time.Second

// A Connector returns a client for the sentinel at an address. It sends no request.
type Connector func(addr string) Client

// A Client talks to one sentinel about one master. It is not safe for concurrent use.
type Client interface {
	Addr() string

	// Ask returns a report that names the master. It keeps its connection until Close.
	Ask(ctx context.Context) (Report, error)

	// Listen subscribes on a connection of its own, and returns when that fails or ctx ends. It
	// calls begin with a report that is as old as the subscription, and then passes on each message.
	Listen(ctx context.Context, begin func(Report), message func(channel, text string)) error

	// CheckQuorum sends SENTINEL CKQUORUM on a connection of its own.
	CheckQuorum(ctx context.Context) (string, error)

	Close()
}

// A Report is what a sentinel says about a master. Its ACL may hide all but the address.
type Report struct {
	Master      string // the address; empty if the sentinel knows no such master
	Epoch       int64  // grows with each failover; negative if hidden
	FailingOver bool   // the sentinel is about to promote a replica
	ID          string // of the sentinel; empty if hidden
	Peers       []Peer // the other sentinels that are up; nil if hidden
	Sentinels   int    // how many it knows, with itself and those that are down; 0 if hidden

	DownAfter time.Duration // the setting down-after-milliseconds; 0 if hidden

	Hidden  []string // the subcommands of SENTINEL that the ACL forbids
	Refused []string // the channels that Listen could not subscribe to
}

// A Peer is a sentinel as the others know it.
type Peer struct{ ID, Addr string }

// Probe returns the report with which a subscription begins.
func Probe(ctx context.Context, c Client) (r Report, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	begun := false
	err = c.Listen(ctx, func(first Report) { r, begun = first, true; cancel() }, func(string, string) {})
	if begun {
		return r, nil
	}
	return r, err
}

// NewConnector returns the Connector for a master. The options are those of a sentinel, but for
// the address. The timeout limits one request of the store.
func NewConnector(master string, o *redis.Options, timeout time.Duration) Connector {
	return func(addr string) Client {
		c := &client{master: master, options: *o, timeout: timeout}
		c.options.Addr = addr
		c.options.ReadBufferSize, c.options.WriteBufferSize = 4096, 4096
		dial.ApplyDefaults(&c.options, timeout)
		return c
	}
}

type client struct {
	master  string
	options redis.Options
	timeout time.Duration
	hidden  []string      // see Report.Hidden; they are not sent again
	rdb     *redis.Client // of Ask; may be nil
}

func (c *client) Addr() string { return c.options.Addr }

func (c *client) Ask(ctx context.Context) (Report, error) {
	if c.rdb == nil {
		o := c.options
		o.ReadTimeout = c.timeout / 8 // Two sentinels in turn must leave time for the master.
		c.rdb = redis.NewClient(&o)
	}
	rdb := c.rdb
	stop := context.AfterFunc(ctx, func() { _ = rdb.Close() }) // go-redis ignores cancellation in a read
	r, err := c.report(ctx, rdb.Pipeline(), nil)
	if !stop() {
		c.rdb = nil
		return r, cmp.Or(rediserr.Readable(ctx.Err()), err)
	}
	return r, err
}

func (c *client) CheckQuorum(ctx context.Context) (string, error) {
	o := c.options
	rdb := redis.NewClient(&o)
	defer rdb.Close()
	return rdb.Do(ctx, "sentinel", "ckquorum", c.master).Text()
}

func (c *client) Close() {
	if c.rdb != nil {
		_ = c.rdb.Close()
		c.rdb = nil
	}
}

func (c *client) Listen(ctx context.Context, begin func(Report), message func(channel, text string)) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var r Report
	o := c.options
	o.Dialer = c.dialOnce(ctx)
	// A subscribed connection accepts no questions, and another one may lead to another sentinel.
	// So they go just before the subscriptions, in one packet, which the sentinel handles as a whole.
	o.OnConnect = func(ctx context.Context, conn *redis.Conn) (err error) {
		if err = c.options.OnConnect(ctx, conn); err == nil {
			r, err = c.report(ctx, conn.Pipeline(), channels)
		}
		if errors.Is(err, redis.Nil) { // The sentinel may learn of the master later.
			return nil
		}
		return err
	}
	rdb := redis.NewClient(&o)
	defer rdb.Close()
	sub := dial.NewPubSub(ctx, rdb)
	defer sub.Close()
	if err := sub.Ping(ctx); err != nil { // connects
		return err
	}
	begin(r)
	if len(r.Refused) == len(channels) {
		return errChannelsRefused
	}
	return c.receive(ctx, sub, message)
}

// dialOnce returns a dialer for one connection, which is closed when life ends. go-redis would
// otherwise reconnect by itself, and the new report would be lost.
func (c *client) dialOnce(life context.Context) func(context.Context, string, string) (net.Conn, error) {
	dialed := false
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		if dialed {
			return nil, net.ErrClosed
		}
		dialed = true
		ctx, cancel := context.WithTimeout(ctx, c.options.DialTimeout)
		defer cancel()
		conn, err := c.options.Dialer(ctx, network, addr)
		if err == nil {
			context.AfterFunc(life, func() { _ = conn.Close() })
		}
		return conn, err
	}
}

func (c *client) receive(ctx context.Context, sub dial.PubSub, message func(channel, text string)) error {
	for pinged := false; ; {
		timeout := pingAfter
		if pinged {
			timeout = c.timeout
		}
		received, err := dial.Receive(ctx, sub, timeout)
		switch {
		case err == nil, rediserr.IsReply(err): // The ACL may forbid PING.
			pinged = false
		case rediserr.IsTimeout(err) && !pinged:
			pinged = true
			if err := sub.Ping(ctx); err != nil {
				return err
			}
		default:
			return err
		}
		if m, ok := received.(*redis.Message); ok {
			message(m.Channel, m.Payload)
		}
	}
}

// report sends the questions of a Report, and then subscribes to the channels, in one round
// trip. It returns redis.Nil, and the rest of the report, if the master is unknown.
func (c *client) report(ctx context.Context, pipe redis.Pipeliner, channels []string) (Report, error) {
	state := redis.NewMapStringStringCmd(ctx, "sentinel", "master", c.master)
	peers := redis.NewMapStringStringSliceCmd(ctx, "sentinel", "sentinels", c.master)
	id := redis.NewStringCmd(ctx, "sentinel", "myid")
	optional := map[string]redis.Cmder{"master": state, "sentinels": peers, "myid": id}
	for name, cmd := range optional {
		if !slices.Contains(c.hidden, name) {
			_ = pipe.Process(ctx, cmd) // only queues the command
		}
	}
	// Unlike the state, this has the promoted replica while the leader completes the failover.
	addr := redis.NewStringSliceCmd(ctx, "sentinel", "get-master-addr-by-name", c.master)
	_ = pipe.Process(ctx, addr)
	var subscriptions []*redis.Cmd
	for _, channel := range channels { // Redis would refuse a command for several as a whole.
		subscriptions = append(subscriptions, pipe.Do(ctx, "subscribe", channel))
	}
	if err := dial.Exec(ctx, pipe); err != nil {
		return Report{}, err
	}

	for name, cmd := range optional {
		if redis.HasErrorPrefix(cmd.Err(), "NOPERM") {
			c.hidden = append(c.hidden, name)
		}
	}
	slices.Sort(c.hidden)
	r := Report{Epoch: unknownEpoch, ID: id.Val(), Hidden: slices.Clone(c.hidden), Peers: parsePeers(peers.Val())}
	r.FailingOver = slices.Contains(beforePromotion, state.Val()["failover-state"])
	if epoch, err := strconv.ParseInt(state.Val()["config-epoch"], 10, 64); err == nil {
		r.Epoch = epoch
	}
	if others, err := strconv.Atoi(state.Val()["num-other-sentinels"]); err == nil {
		r.Sentinels = others + 1
	}
	r.DownAfter, _ = time.ParseDuration(state.Val()["down-after-milliseconds"] + "ms")
	for i, cmd := range subscriptions {
		if err := cmd.Err(); rediserr.IsReply(err) {
			r.Refused = append(r.Refused, channels[i])
		} else if err != nil {
			return Report{}, err
		}
	}
	if len(addr.Val()) != 2 {
		return r, cmp.Or[error](addr.Err(), redis.Nil)
	}
	r.Master = net.JoinHostPort(addr.Val()[0], addr.Val()[1])
	return r, nil
}

// parsePeers leaves out the sentinels that are down, because a sentinel never forgets one.
func parsePeers(list []map[string]string) (peers []Peer) {
	if list != nil {
		peers = []Peer{}
	}
	for _, fields := range list {
		if !strings.Contains(fields["flags"], "s_down") && fields["runid"] != "" {
			peers = append(peers, Peer{ID: fields["runid"], Addr: net.JoinHostPort(fields["ip"], fields["port"])})
		}
	}
	return peers
}
