package redistest

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// route runs a command according to the rules.
func (c *proxyConn) route(command []string) pending {
	if c.rules.Reject != nil {
		if err := c.rules.Reject(command); err != "" {
			return errorReply(string(err))
		}
	}
	name, args := command[0], command[1:]
	if name == "hello" && len(args) > 0 && args[0] != "2" {
		return errorReply("NOPROTO unsupported protocol version")
	}
	if c.rules.Envoy {
		if reply, ok := c.envoyReply(command); ok {
			return reply
		}
	}
	switch name {
	case "eval", "evalsha", "eval_ro", "evalsha_ro":
		return c.routeScript(command)
	case "subscribe", "ssubscribe", "unsubscribe", "sunsubscribe":
		return c.routeSubscription(name, args)
	case "script":
		if c.rules.Keyless == KeylessToOne {
			return c.toShard(0, command...)
		}
		return c.toAll(command...)
	case "hello", "auth", "select", "client", "flushall", "flushdb":
		return c.toAll(command...)
	case "info", "config", "cluster", "command", "slowlog", "acl", "pubsub", "scan", "keys":
		return c.toShard(0, command...)
	case "wait":
		return c.toShard(c.last, command...)
	case "mget":
		parts := []pending{ready(fmt.Sprintf("*%d\r\n", len(args)))}
		for _, key := range args {
			value := c.toKey(key, name, key)
			parts = append(parts, func() string { return strings.TrimPrefix(value(), "*1\r\n") })
		}
		return joined(parts)
	}
	if len(args) == 0 {
		return c.toShard(0, command...)
	}
	return c.toKey(args[0], command...)
}

func (c *proxyConn) routeScript(command []string) pending {
	n := -1
	if len(command) >= 3 {
		n, _ = strconv.Atoi(command[2])
	}
	if n < 0 || n > len(command)-3 {
		return c.toShard(0, command...) // the server reports the mistake
	}
	if keys := command[3 : 3+n]; n > 0 {
		if c.rules.CrossSlot && slices.ContainsFunc(keys, func(key string) bool { return keySlot(key) != keySlot(keys[0]) }) {
			return errorReply("CROSSSLOT Keys in request don't hash to the same slot")
		}
		return c.toKey(keys[0], command...)
	}
	c.recordKeyless(command[1])
	switch {
	case c.rules.Envoy && len(command) > 3: // Envoy takes the first argument for a key
		return c.toKey(command[3], command...)
	case c.rules.Envoy:
		return errorReply("wrong number of arguments for '" + command[0] + "' command")
	case c.rules.Keyless == KeylessToOne:
		return c.toShard(0, command...)
	case c.rules.Keyless == KeylessToAll:
		return c.toAll(command...)
	}
	return errorReply("ERR Lua scripts without any input keys are not supported")
}

// routeSubscription sends one command for each channel, so that each has one reply.
func (c *proxyConn) routeSubscription(name string, channels []string) pending {
	leaving := strings.HasSuffix(name, "unsubscribe")
	if leaving && len(channels) == 0 {
		channels = slices.Sorted(maps.Keys(c.channels))
	}
	if len(channels) == 0 {
		return c.toAll(name)
	}
	var parts []pending
	for _, channel := range channels {
		parts = append(parts, c.toAll(name, channel))
		if leaving {
			delete(c.channels, channel)
		} else {
			c.channels[channel] = true
		}
	}
	return joined(parts)
}

func errorReply(text string) pending { return ready("-" + text + "\r\n") }

// keySlot returns the Redis Cluster slot of key.
func keySlot(key string) int {
	_, rest, _ := strings.Cut(key, "{")
	if end := strings.IndexByte(rest, '}'); end > 0 {
		key = rest[:end]
	}
	var crc uint16
	for _, b := range []byte(key) {
		crc ^= uint16(b) << 8
		for range 8 {
			crc = crc<<1 ^ crc>>15*0x1021
		}
	}
	return int(crc % slots)
}
