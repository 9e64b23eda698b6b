package doctor

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/pubsub"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// gaps lists what some probes have found missing.
type gaps struct {
	rules    []string // ACL rules that the user lacks
	commands []string // commands that the server does not offer
}

// add records the gap that caused err, if any.
func (g *gaps) add(p probe, err error) {
	switch {
	case rediserr.IsUnknownCommand(err):
		name, _, _ := strings.Cut(p.commandRule[1:], "|")
		g.commands = distinct(append(g.commands, strings.ToUpper(name)))
	case !redis.HasErrorPrefix(err, "NOPERM"):
	case strings.Contains(err.Error(), " command"):
		g.rules = distinct(append(g.rules, p.commandRule))
	default:
		g.rules = distinct(append(g.rules, p.patternRule))
	}
}

const enableRemedy = "Enable what is missing, if the server's rename-command settings or the proxy allow it."

// checkPermissions checks that the user may run the store's commands on servers like s.
func (d *Doctor) checkPermissions(ctx context.Context, s *snapshot) []driver.Finding {
	user := d.user()
	unchecked := func(err error) driver.Finding {
		return driver.Finding{Check: "rights", Severity: driver.Unchecked, Found: "cannot check the permissions of user " + user + ": " + err.Error()}
	}
	// The handshake determines the publish mode, and so which permissions are needed.
	if _, err := d.Transport.Ping(ctx, d.Keys.ClientIndex(), d.Timeout); rediserr.IsTimeout(err) {
		return []driver.Finding{unchecked(err)}
	}
	var findings []driver.Finding
	note := ""
	for _, g := range d.probeGroups(s) {
		var missing gaps
		err := d.runProbes(ctx, g, &missing)
		if g.subscribes && err == nil {
			err = d.probeSubscriptions(ctx, &missing)
		}
		if err != nil {
			return append(findings, unchecked(err))
		}
		if all := slices.Concat(missing.rules, missing.commands); g.severity == driver.Fine && len(all) > 0 {
			note = "; for semaphores, latches, holdfast ls and show it lacks " + strings.Join(all, " ")
			continue
		}
		if len(missing.rules) > 0 {
			findings = append(findings, driver.Finding{
				Check: "rights", Severity: g.severity, Found: "user " + user + " lacks " + strings.Join(missing.rules, " "),
				Risk: g.risk, Remedy: s.onEveryServer("Grant the missing permissions:"), Settings: aclGrant(user, missing.rules),
			})
		}
		if len(missing.commands) > 0 {
			findings = append(findings, driver.Finding{
				Check: "rights", Severity: g.severity, Found: "the server or a proxy does not offer " + strings.Join(missing.commands, ", "),
				Risk: g.risk, Remedy: enableRemedy,
			})
		}
	}
	if len(findings) == 0 {
		findings = append(findings, driver.Finding{Check: "rights", Severity: driver.Fine, Found: "user " + user + " has all permissions that locks need" + note})
	}
	return findings
}

// user returns the client's ACL user name, or a placeholder if a wrapper hides it.
func (d *Doctor) user() string { return cmp.Or(dial.UserOf(d.Client), "USER") }

// runProbes runs the probes of g and adds to missing.
func (d *Doctor) runProbes(ctx context.Context, g probeGroup, missing *gaps) error {
	rdb := d.Client
	if g.sameConn {
		node, err := d.Transport.Route(ctx, d.Keys.Lock(probeName), transport.NeedAddress)
		if err != nil {
			return err
		}
		rdb = node.Client()
	}
	cmds, err := d.Transport.DoWithin(ctx, d.Timeout, func(ctx context.Context) ([]redis.Cmder, error) {
		pipe := rdb.Pipeline()
		for _, p := range g.probes {
			pipe.Do(ctx, p.command...)
		}
		return pipe.Cmds(), exec(ctx, pipe)
	})
	for i, cmd := range cmds {
		missing.add(g.probes[i], cmd.Err())
	}
	return err
}

func distinct(list []string) []string {
	slices.Sort(list)
	return slices.Compact(list)
}

// probeSubscriptions subscribes as a waiter and a holder would, and adds to missing.
func (d *Doctor) probeSubscriptions(ctx context.Context, missing *gaps) error {
	for _, name := range []string{probeName, taggedProbeName} {
		channel := d.Keys.Channel(name)
		if err := d.probeChannel(ctx, channel, "&"+before(channel, name)+"*", d.PublishMode(), missing); err != nil {
			return err
		}
	}
	return d.probeChannel(ctx, d.Keys.Client("nobody"), "&"+d.Keys.Prefix+"*", pubsub.Global, missing)
}

// probeChannel subscribes to a channel and unsubscribes again.
func (d *Doctor) probeChannel(ctx context.Context, channel, patternRule string, mode pubsub.Mode, missing *gaps) error {
	node, err := d.Transport.Route(ctx, channel, transport.NeedAddress)
	if err != nil {
		return err
	}
	replies, err := d.Transport.DoWithin(ctx, d.Timeout, func(ctx context.Context) (replies map[string]error, failure error) {
		conn := dial.NewPubSub(ctx, node.Client())
		defer conn.Close()
		replies = map[string]error{}
		try := func(commandRule string, err error) {
			if err == nil {
				_, err = conn.Receive(ctx)
			}
			if rediserr.IsReply(err) {
				replies[commandRule] = err
			} else if failure == nil {
				failure = err
			}
		}
		if mode.UsesGlobal() {
			try("+subscribe", conn.Subscribe(ctx, channel))
			try("+ping", conn.Ping(ctx))
			try("+unsubscribe", conn.Unsubscribe(ctx, channel))
		}
		if mode.UsesSharded() {
			try("+ssubscribe", conn.SSubscribe(ctx, channel))
			try("+sunsubscribe", conn.SUnsubscribe(ctx, channel))
		}
		return replies, failure
	})
	for commandRule, reply := range replies {
		missing.add(probe{commandRule: commandRule, patternRule: patternRule}, reply)
	}
	return err
}
