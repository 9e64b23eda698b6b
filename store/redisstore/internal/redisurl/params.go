package redisurl

import (
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
)

// parameters maps each query parameter to its parser. The value is never empty.
var parameters = map[string]func(p *parser, value string) error{
	"layout":           func(p *parser, v string) error { p.Params.Layout = v; return nil },
	"prefix":           func(p *parser, v string) error { p.Params.Prefix = v; return nil },
	"tokens":           func(p *parser, v string) error { p.Params.Tokens = v; return nil },
	"peers":            func(p *parser, v string) error { p.Params.Peers = v; return nil },
	"publish":          func(p *parser, v string) error { p.Params.Publish = v; return nil },
	"token_ttl":        (*parser).parseTokenTTL,
	"timeout":          (*parser).parseTimeout,
	"replicas":         (*parser).parseReplicas,
	"replicas_timeout": (*parser).parseReplicasTimeout,
	"db":               (*parser).parseDB,
	"password_file":    func(p *parser, v string) error { p.passwordFile = v; return nil },

	"max_ttl":    (*parser).parseMaxTTL,
	"quarantine": (*parser).parseQuarantine,

	"sentinel_user":          func(p *parser, v string) error { p.sentinel.user = v; return nil },
	"sentinel_password_file": func(p *parser, v string) error { p.sentinelPasswordFile = v; return nil },

	"tls_ca":          func(p *parser, v string) error { p.tls.ca = v; return nil },
	"tls_cert":        func(p *parser, v string) error { p.tls.cert = v; return nil },
	"tls_key":         func(p *parser, v string) error { p.tls.key = v; return nil },
	"tls_server_name": func(p *parser, v string) error { p.tls.serverName = v; return nil },
	"tls_insecure":    (*parser).parseInsecure,
}

// parseQuery parses the parameters. It never quotes the value of an unknown parameter,
// which could be a password.
func (p *parser) parseQuery(query string) error {
	values, err := url.ParseQuery(query)
	if err != nil {
		return rediserr.Invalid("%s URL has a malformed query; use NAME=VALUE&NAME=VALUE, with %%25 for a percent sign and %%3B for a semicolon", p.scheme.name)
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		set := parameters[name]
		vs := values[name]
		switch {
		case set == nil:
			return rediserr.Invalid("parameter %q is unknown; use one of %s", name, p.acceptedParams())
		case !p.scheme.accepts(name):
			return p.scheme.unsupportedParam(name)
		case len(vs) > 1:
			return rediserr.Invalid("parameter %s is given %d times; set it once", name, len(vs))
		case vs[0] == "":
			return rediserr.Invalid("parameter %s is empty; set a value or remove it", name)
		}
		if err := set(p, vs[0]); err != nil {
			return err
		}
	}
	return nil
}

// accepts reports whether a parameter applies to the scheme.
func (s scheme) accepts(name string) bool {
	switch {
	case name == "db":
		return s.topology == topologySocket
	case strings.HasPrefix(name, "tls_"):
		return s.tls
	case strings.HasPrefix(name, "sentinel_"):
		return s.topology == topologySentinel
	case name == "publish":
		return s.topology == topologyCluster
	case name == "max_ttl", name == "quarantine":
		return s.topology == topologyQuorum
	}
	return true
}

// unsupportedParam returns the error for a parameter that does not apply to the scheme.
func (s scheme) unsupportedParam(name string) error {
	switch {
	case name == "db" && s.topology == topologyCluster:
		return rediserr.Invalid("parameter db has no effect on a %s URL because a Redis Cluster has no databases; remove it", s.name)
	case name == "db" && s.topology == topologySentinel:
		return rediserr.Invalid("parameter db applies only to sockets; use %s://HOST/MASTER/NUMBER", s.name)
	case name == "db":
		return rediserr.Invalid("parameter db applies only to sockets; use %s://HOST/NUMBER", s.name)
	case strings.HasPrefix(name, "tls_") && s.topology == topologySocket:
		return rediserr.Invalid("parameter %s has no effect on a socket; remove it, or use rediss:// for TLS", name)
	case strings.HasPrefix(name, "tls_"):
		return rediserr.Invalid("parameter %s has no effect on a %s URL; use %s:// for TLS", name, s.name, s.withTLS())
	}
	required := "redis+sentinel"
	switch name {
	case "publish":
		required = "redis+cluster"
	case "max_ttl", "quarantine":
		required = "redlock"
	}
	return rediserr.Invalid("parameter %s has no effect on a %s URL; remove it or use %s://", name, s.name, required)
}

// withTLS returns the name of the scheme's TLS variant.
func (s scheme) withTLS() string {
	if s.topology == topologyQuorum {
		return "redlocks"
	}
	return strings.Replace(s.name, "redis", "rediss", 1)
}

// acceptedParams lists the parameters that apply to the URL's scheme.
func (p *parser) acceptedParams() string {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(parameters)), func(name string) bool { return !p.scheme.accepts(name) })
	return strings.Join(names, ", ")
}

func (p *parser) parseTokenTTL(s string) error {
	d, err := time.ParseDuration(s)
	switch {
	case err != nil || d < 0:
		return rediserr.Invalid("token_ttl %q is not a valid duration; use a value such as 24h, or 0 to keep token counters forever", s)
	case d == 0:
		d = -1
	}
	p.Params.TokenTTL = d
	return nil
}

func (p *parser) parseMaxTTL(s string) error {
	d, err := time.ParseDuration(s)
	if err != nil || d < time.Second {
		return rediserr.Invalid("max_ttl %q is not a duration of at least 1s; use a value such as 5m", s)
	}
	p.Params.MaxTTL = d
	return nil
}

func (p *parser) parseQuarantine(s string) error {
	if s != "on" && s != "off" {
		return rediserr.Invalid("quarantine %q is neither on nor off; use on unless no server can have lost a lock", s)
	}
	p.Params.NoQuarantine = s == "off"
	return nil
}

func (p *parser) parseTimeout(s string) error {
	d, err := time.ParseDuration(s)
	if err != nil || d <= 0 {
		return rediserr.Invalid("timeout %q is not a positive duration; use a value such as 3s", s)
	}
	p.Params.Timeout = d
	return nil
}

func (p *parser) parseReplicas(s string) error {
	n, err := strconv.ParseUint(s, 10, 8)
	if err != nil {
		return rediserr.Invalid("replicas %q is not a number from 0 to 255", s)
	}
	p.Params.Replicas = int(n)
	return nil
}

func (p *parser) parseReplicasTimeout(s string) error {
	d, err := time.ParseDuration(s)
	if err != nil || d <= 0 {
		return rediserr.Invalid("replicas_timeout %q is not a positive duration; use a value such as 500ms", s)
	}
	p.Params.ReplicasTimeout = d
	return nil
}

func (p *parser) parseInsecure(s string) error {
	var err error
	if p.tls.insecure, err = strconv.ParseBool(s); err != nil {
		return rediserr.Invalid("tls_insecure %q is neither true nor false", s)
	}
	return nil
}
