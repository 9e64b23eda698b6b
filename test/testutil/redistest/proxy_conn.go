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
// each shard, and runs one command at a time.
type proxyConn struct {
	*Proxy
	client   net.Conn
	backends []backend
	last     int             // the shard of the latest command with a key
	channels map[string]bool // current subscriptions
	done     chan struct{}   // closed when any of the connections has ended
}

type backend struct {
	net.Conn
	replies chan string
}

// serve handles a client until it or a shard disconnects, or closed is closed.
func (p *Proxy) serve(client net.Conn, closed <-chan struct{}) {
	c := &proxyConn{Proxy: p, client: client, channels: map[string]bool{}, done: make(chan struct{})}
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
		b := backend{nc, make(chan string)}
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
		reply := c.route(command)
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
// the running command. Both stay in wire format.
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
		case b.replies <- string(frame):
		case <-c.done:
			return
		}
	}
}

// toShard runs a command on one shard and returns the reply in wire format.
func (c *proxyConn) toShard(shard int, command ...string) string {
	args := make([]any, len(command))
	for i, word := range command {
		args[i] = word
	}
	b := c.backends[shard]
	if _, err := b.Write(encode(args)); err != nil {
		b.Close()
	}
	select {
	case reply := <-b.replies:
		return reply
	case <-c.done:
		return ""
	}
}

// toAll runs a command on every shard and returns the first shard's reply.
func (c *proxyConn) toAll(command ...string) string {
	for shard := 1; shard < len(c.backends); shard++ {
		c.toShard(shard, command...)
	}
	return c.toShard(0, command...)
}

// toKey runs a command on the shard that has key.
func (c *proxyConn) toKey(key string, command ...string) string {
	c.last = c.shardIndex(key)
	return c.toShard(c.last, command...)
}
