package redisurl

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/internal/usertext"
)

// A setter checks a parameter and stores its value.
type setter func(storeurl.Param) error

// ownParams returns the setters of Holdfast's own parameters.
func (p *parser) ownParams() map[string]setter {
	setters := map[string]setter{
		"layout":           literal(&p.Params.Layout),
		"prefix":           literal(&p.Params.Prefix),
		"tokens":           literal(&p.Params.Tokens),
		"peers":            literal(&p.Params.Peers),
		"publish":          literal(&p.Params.Publish),
		"token_ttl":        p.setTokenTTL,
		"timeout":          timeout(&p.Params.Timeout, positive),
		"replicas":         p.setReplicas,
		"replicas_timeout": positive(&p.Params.ReplicasTimeout),
		"db":               func(v storeurl.Param) error { return p.setDB(v.Value) },
		"password_file":    keep(&p.serverParams.file),

		"restart_pause": choice(&p.Params.NoRestartPause, "on", "off", "outside of tests"),
		"eviction":      choice(&p.Params.AcceptEviction, "refuse", "accept", "unless two holders do no harm"),

		"max_ttl":    p.setMaxTTL,
		"quarantine": choice(&p.Params.NoQuarantine, "on", "off", "unless no server can have lost a lock"),

		"sentinel_user":          credential(&p.sentinelParams.user),
		"sentinel_password_file": keep(&p.sentinelParams.file),
	}
	for name, field := range p.tls.ByName() {
		setters[name] = keep(field)
	}
	return setters
}

func (p *parser) parseParams() error {
	if err := p.url.CheckRepeats("addr"); err != nil {
		return err
	}
	setters := p.ownParams()
	maps.Copy(setters, p.goRedisParams())
	optional := p.goRedisOptional()
	maps.Copy(optional, p.pythonNodeParams())
	maps.Copy(setters, optional)
	return p.url.EachParam(func(v storeurl.Param) (err error) {
		switch set := setters[v.Name]; {
		case set == nil:
			err = p.scheme.checkForeign(v, slices.Sorted(maps.Keys(setters)))
		case v.Value != "":
			if err = p.scheme.checkApplies(v.Name); err == nil {
				err = set(v)
			}
		case optional[v.Name] == nil:
			err = lockerr.Invalid("parameter %s is empty; is a variable unset?", v.Name)
		}
		return err
	})
}

// checkApplies returns an error if a known parameter does not apply to the scheme.
func (s scheme) checkApplies(name string) error {
	applies, to := true, ""
	switch {
	case strings.HasPrefix(name, "tls_"), strings.HasPrefix(name, "ssl_"), name == "skip_verify":
		return s.requireTLS(name)
	case strings.HasPrefix(name, "sentinel_"), name == "master_name":
		applies, to = s.topology == topologySentinel, "redis+sentinel://"
	case name == "publish":
		applies, to = s.topology == topologyCluster, "redis+cluster://"
	case name == "addr":
		applies, to = s.topology == topologyCluster || s.topology == topologySentinel, "clusters and sentinels"
	case name == "restart_pause", name == "eviction":
		applies, to = s.topology != topologyQuorum, "one server, Sentinel and clusters"
	case name == "max_ttl", name == "quarantine":
		applies, to = s.topology == topologyQuorum, "redlock://"
	}
	if !applies {
		return lockerr.Invalid("parameter %s applies only to %s; compare the scheme with the other clients' URL", name, to)
	}
	return nil
}

func (s scheme) requireTLS(name string) error {
	switch {
	case s.tls:
		return nil
	case s.topology == topologySocket:
		return lockerr.Invalid("parameter %s has no effect on a socket; remove it", name)
	}
	return lockerr.Invalid("parameter %s does not turn on TLS; use %s:// for TLS", name, schemeFor(s.topology, true).name)
}

func literal(s *string) setter {
	return func(v storeurl.Param) (err error) {
		*s, err = v.Literal()
		return err
	}
}

// keep stores a parameter for package urlfile.
func keep(param *storeurl.Param) setter {
	return func(v storeurl.Param) error {
		if param.Name != "" {
			return lockerr.Invalid("parameters %s and %s mean the same; remove %s", param.Name, v.Name, v.Name)
		}
		*param = v
		return nil
	}
}

// credential sets a user or password that the URL could also give before its hosts.
func credential(s *string) setter {
	return func(v storeurl.Param) error {
		if *s != "" && *s != v.Value {
			return lockerr.Invalid("parameter %s contradicts the credentials before the host; give them once", v.Name)
		}
		*s = v.Value
		return nil
	}
}

// timeout is like parse, but rejects a duration that no request can meet.
func timeout(d *time.Duration, parse func(*time.Duration) setter) setter {
	return func(v storeurl.Param) error {
		if err := parse(d)(v); err != nil {
			return err
		}
		return v.CheckTimeout(*d)
	}
}

func positive(d *time.Duration) setter {
	return func(v storeurl.Param) (err error) {
		if *d, err = v.Duration(); err == nil && *d <= 0 {
			return lockerr.Invalid("parameter %s is not positive; use a duration such as 1s", v.Name)
		}
		return err
	}
}

func (p *parser) setTokenTTL(v storeurl.Param) error {
	d, err := v.Duration()
	switch {
	case d < 0, v.Value == "-1":
		return lockerr.Invalid("parameter token_ttl is negative; use 0 to keep token counters forever")
	case d == 0:
		d = -1
	}
	p.Params.TokenTTL = d
	return err
}

func (p *parser) setMaxTTL(v storeurl.Param) (err error) {
	if p.Params.MaxTTL, err = v.Duration(); err == nil && p.Params.MaxTTL < time.Second {
		return lockerr.Invalid("parameter max_ttl is too short; use at least 1s")
	}
	return err
}

// choice stores whether a parameter has the other of its two values.
func choice(isOther *bool, usual, other, when string) setter {
	return func(v storeurl.Param) error {
		if v.Value != usual && v.Value != other {
			return lockerr.Invalid("parameter %s is neither %s nor %s; use %s %s", v.Name, usual, other, usual, when)
		}
		*isOther = v.Value == other
		return nil
	}
}

func (p *parser) setReplicas(v storeurl.Param) error {
	n, err := strconv.ParseUint(usertext.Clean(v.Value), 10, 8)
	if err != nil {
		return lockerr.Invalid("parameter replicas is not a number from 0 to 255")
	}
	p.Params.Replicas = int(n)
	return nil
}
