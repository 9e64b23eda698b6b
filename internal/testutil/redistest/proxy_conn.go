package redistest

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
)

// A proxyConn is a client's connection to a Proxy. It has its own connection to
// each shard. Like a real proxy, it forwards a pipeline's commands without waiting
// for each reply, so that a pipeline takes one round trip.
type proxyConn struct {
	*Proxy
	client   net.Conn
	backends []backend
	owed     chan pending    // the replies to the client, in order
	last     int             // the shard of the latest command with a key
	channels map[string]bool // current subscriptions
	done     chan struct{}   // closed when any of the connections has ended
}

type backend struct {
	net.Conn
	waiting chan chan string // one for each command that has no reply yet
}

// maxPipeline is the number of commands of one client that can await their replies.
const maxPipeline = 1024

// A pending waits for a reply, and returns it in wire format. It is called at most once.
type pending func() string

func ready(reply string) pending { return func() string { return reply } }

func joined(parts []pending) pending {
	return func() (reply string) {
		for _, part := range parts {
			reply += part()
		}
		return reply
	}
}

// serve handles a client until it or a shard disconnects, or closed is closed.
func (p *Proxy) serve(client net.Conn, closed <-chan struct{}) {
	c := &proxyConn{Proxy: p, client: client, owed: make(chan pending, maxPipeline), channels: map[string]bool{}, done: make(chan struct{})}
	var wg sync.WaitGroup
	stop := sync.OnceFunc(func() { close(c.done) })
	defer wg.Wait()
	defer stop()
	defer client.Close()
	for _, s := range p.Shards {
		nc, err := net.Dial("tcp", s.Addr())
		if err != nil {
			return
		}
		defer nc.Close()
		b := backend{nc, make(chan chan string, maxPipeline)}
		c.backends = append(c.backends, b)
		wg.Go(func() {
			defer stop()
			c.readReplies(b)
		})
	}
	wg.Go(func() {
		defer stop()
		c.readCommands()
	})
	wg.Go(func() {
		defer stop()
		c.writeReplies()
	})
	select {
	case <-c.done:
	case <-closed:
	}
}

func (c *proxyConn) readCommands() {
	r := bufio.NewReader(c.client)
	for {
		request, err := readReply(r)
		words, _ := request.([]any)
		if err != nil || len(words) == 0 {
			return
		}
		command := make([]string, len(words))
		for i, word := range words {
			command[i] = fmt.Sprint(word)
		}
		command[0] = strings.ToLower(command[0])
		select {
		case c.owed <- c.route(command):
		case <-c.done:
			return
		}
	}
}

func (c *proxyConn) writeReplies() {
	for {
		var reply string
		select {
		case next := <-c.owed:
			reply = next()
		case <-c.done:
		}
		select {
		case <-c.done: // the reply may be incomplete
			return
		default:
		}
		if _, err := io.WriteString(c.client, reply); err != nil {
			return
		}
	}
}

// readReplies passes a shard's pub/sub messages to the client, and its replies to
// the waiting commands. Both stay in wire format.
func (c *proxyConn) readReplies(b backend) {
	var raw bytes.Buffer
	r := bufio.NewReader(io.TeeReader(b, &raw))
	for {
		reply, err := readReply(r)
		if err != nil {
			return
		}
		frame := raw.Next(raw.Len() - r.Buffered())
		if list, _ := reply.([]any); len(list) == 3 && (list[0] == "message" || list[0] == "smessage") {
			if _, err := c.client.Write(frame); err != nil {
				return
			}
			continue
		}
		select {
		case command := <-b.waiting:
			command <- string(frame)
		case <-c.done:
			return
		}
	}
}

// toShard sends a command to one shard.
func (c *proxyConn) toShard(shard int, command ...string) pending {
	args := make([]any, len(command))
	for i, word := range command {
		args[i] = word
	}
	b, replied := c.backends[shard], make(chan string, 1)
	select {
	case b.waiting <- replied:
	case <-c.done:
	}
	if _, err := b.Write(encode(args)); err != nil {
		b.Close()
	}
	return func() string {
		select {
		case reply := <-replied:
			return reply
		case <-c.done:
			return ""
		}
	}
}

// toAll runs a command on every shard and returns the first shard's reply.
func (c *proxyConn) toAll(command ...string) pending {
	var others []pending
	for shard := 1; shard < len(c.backends); shard++ {
		others = append(others, c.toShard(shard, command...))
	}
	first := c.toShard(0, command...)
	return func() string {
		joined(others)()
		return first()
	}
}

// toKey runs a command on the shard that has key.
func (c *proxyConn) toKey(key string, command ...string) pending {
	c.last = c.shardIndex(key)
	return c.toShard(c.last, command...)
}
