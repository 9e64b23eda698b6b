package redistest

import (
	"fmt"
	"regexp"
	"strings"
	"time"
)

// envoyReply handles the commands that Envoy answers itself or whose replies it
// changes. It reports false for all others.
func (c *proxyConn) envoyReply(command []string) (pending, bool) {
	name, first := command[0], ""
	if len(command) > 1 {
		first = command[1]
	}
	switch name {
	case "subscribe", "ssubscribe", "psubscribe", "unsubscribe", "sunsubscribe", "pubsub",
		"wait", "acl", "command", "dbsize", "readonly":
		return errorReply(fmt.Sprintf("ERR unknown command '%s', with args beginning with: %s", name, first)), true
	case "client":
		if strings.EqualFold(first, "setname") || strings.EqualFold(first, "setinfo") {
			return ready("+OK\r\n"), true
		}
		return errorReply(fmt.Sprintf("ERR CLIENT subcommand '%s' is not supported by the proxy", first)), true
	case "ping":
		return ready("+PONG\r\n"), true
	case "time":
		// The second number counts from 1970, not from the start of the second.
		now := time.Now()
		return ready(string(encode([]any{now.Unix(), now.UnixMicro()}))), true
	case "role":
		parts := []pending{ready(fmt.Sprintf("*%d\r\n", len(c.backends)))}
		for shard := range c.backends {
			parts = append(parts, c.toShard(shard, name))
		}
		return joined(parts), true
	case "info":
		info := c.toShard(0, command[:min(2, len(command))]...)
		return func() string { return envoyInfo(info()) }, true
	}
	return nil, false
}

// droppedSections matches the sections that Envoy leaves out of INFO.
var droppedSections = regexp.MustCompile(`# (Replication|Persistence)\r\n(.+\r\n)*(\r\n)?`)

// envoyInfo rewrites a reply to INFO. Envoy always describes a cluster.
func envoyInfo(reply string) string {
	if !strings.HasPrefix(reply, "$") {
		return reply
	}
	_, text, _ := strings.Cut(strings.TrimSuffix(reply, "\r\n"), "\r\n")
	text = droppedSections.ReplaceAllString(text, "")
	text = strings.NewReplacer("_mode:standalone", "_mode:cluster", "cluster_enabled:0", "cluster_enabled:1").Replace(text)
	return fmt.Sprintf("$%d\r\n%s\r\n", len(text), text)
}
