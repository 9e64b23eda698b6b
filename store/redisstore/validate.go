package redisstore

import (
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
)

// An optionName is the name of an option as a URL parameter and as a field of Options.
type optionName struct{ param, field string }

var (
	optLayout          = optionName{"layout", "Layout"}
	optPrefix          = optionName{"prefix", "Prefix"}
	optTokens          = optionName{"tokens", "Tokens"}
	optTokenTTL        = optionName{"token_ttl", "TokenTTL"}
	optPeers           = optionName{"peers", "Peers"}
	optPublish         = optionName{"publish", "Publish"}
	optReplicas        = optionName{"replicas", "Replicas"}
	optReplicasTimeout = optionName{"replicas_timeout", "ReplicasTimeout"}
)

// name returns the name to use in messages for a store that was configured through src.
func (n optionName) name(src rediserr.Source) string {
	if src != rediserr.FromClient {
		return n.param
	}
	return "Options." + n.field
}

// setting is like name, but appends a string value.
func (n optionName) setting(src rediserr.Source, value any) string {
	if src != rediserr.FromClient {
		return fmt.Sprintf("%s=%s", n.name(src), value)
	}
	return fmt.Sprintf("%s=%q", n.name(src), value)
}

// unknown describes an unknown value. It does not quote text from a URL, which could be
// part of a password.
func (n optionName) unknown(src rediserr.Source, value any) string {
	if src != rediserr.FromClient {
		return "parameter " + n.param + " has an unknown value"
	}
	return fmt.Sprintf("%s %q is unknown", n.name(src), value)
}

// validate checks options whose defaults are filled in.
func (o Options) validate(src rediserr.Source) error {
	switch {
	case o.Layout != HashLayout && o.Layout != StringLayout:
		return lockerr.Invalid("%s; use %s or %s", optLayout.unknown(src, o.Layout), HashLayout, StringLayout)
	case o.Tokens != OwnTokens && o.Tokens != RedissonTokens:
		return lockerr.Invalid("%s; use %s or %s", optTokens.unknown(src, o.Tokens), OwnTokens, RedissonTokens)
	case o.Tokens == RedissonTokens && o.Layout != HashLayout:
		return lockerr.Invalid("%s requires %s", optTokens.setting(src, o.Tokens), optLayout.setting(src, HashLayout))
	case o.Tokens == RedissonTokens && o.TokenTTL != 0 && o.TokenTTL != defaultTokenTTL:
		return lockerr.Invalid("%s has no effect with %s, whose counters never expire; remove it", optTokenTTL.name(src), optTokens.setting(src, o.Tokens))
	case o.Publish != PublishAuto && o.Publish != PublishBoth:
		return lockerr.Invalid("%s; use %s or %s", optPublish.unknown(src, o.Publish), PublishAuto, PublishBoth)
	case o.TokenTTL != 0 && o.TokenTTL != -1 && o.TokenTTL < time.Minute:
		return lockerr.Invalid("%s %v is too short; use at least 1m", optTokenTTL.name(src), o.TokenTTL)
	case o.Replicas < 0:
		return lockerr.Invalid("%s %d is negative; use 0 or more", optReplicas.name(src), o.Replicas)
	case o.ReplicasTimeout < time.Millisecond:
		return lockerr.Invalid("%s %v is too short; use at least 1ms", optReplicasTimeout.name(src), o.ReplicasTimeout)
	case o.Replicas == 0 && o.ReplicasTimeout != defaultReplicasTimeout:
		return lockerr.Invalid("%s has no effect without %s; remove it", optReplicasTimeout.name(src), optReplicas.name(src))
	}
	if err := o.validatePeers(src); err != nil {
		return err
	}
	return o.validatePrefix(src)
}

// validatePeers checks that the layout and prefix match those of the peer library.
func (o Options) validatePeers(src rediserr.Source) error {
	switch o.Peers {
	case AnyPeers, NoPeers:
		return nil
	case PythonRedisLockPeers, SpringPeers:
	default:
		return lockerr.Invalid("%s; use %s, %s, %s or %s", optPeers.unknown(src, o.Peers), AnyPeers, NoPeers, PythonRedisLockPeers, SpringPeers)
	}
	switch peers := optPeers.setting(src, o.Peers); {
	case o.Layout != StringLayout:
		return lockerr.Invalid("%s requires %s", peers, optLayout.setting(src, StringLayout))
	case o.Peers == PythonRedisLockPeers && !strings.HasPrefix(o.Prefix, pythonPrefix):
		return lockerr.Invalid("the prefix does not match the keys of %s; use %s", peers, optPrefix.setting(src, pythonPrefix))
	case o.Peers == SpringPeers && !strings.HasSuffix(o.Prefix, ":"):
		return lockerr.Invalid("the prefix does not match the keys of %s; use the registry key and a colon, as in %s", peers, optPrefix.setting(src, "jobs:"))
	}
	return nil
}

// maxPrefixBytes leaves room for the lock name in a key.
const maxPrefixBytes = 256

// validatePrefix applies the rules for lock names. In particular, a hash tag in the
// prefix must be complete.
func (o Options) validatePrefix(src rediserr.Source) error {
	if o.Prefix == "" {
		return nil
	}
	if len(o.Prefix) > maxPrefixBytes {
		return lockerr.Invalid("%s has %d bytes; use at most %d", optPrefix.name(src), len(o.Prefix), maxPrefixBytes)
	}
	if err := driver.CheckName(o.Prefix); err != nil {
		if src != rediserr.FromClient { // err quotes the value
			return lockerr.Invalid("parameter prefix is not a valid lock name; use UTF-8 without control characters, and braces only as in {tag}")
		}
		return lockerr.Invalid("%s: %v", optPrefix.name(src), err)
	}
	return nil
}
