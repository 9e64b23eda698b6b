package redisurl

import (
	"slices"
	"strings"

	"github.com/holdfast-go/holdfast/internal/lazyregexp"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
)

// These parameters only tune a client, so they have no effect here, like those of go-redis.
var tuningParams = []string{
	// redis-py
	"decode_responses", "encoding_errors", "health_check_interval", "legacy_responses", "lib_name", "lib_version",
	"max_connections", "retry_on_error", "retry_on_timeout", "single_connection_client",
	"socket_connect_timeout", "socket_keepalive", "socket_read_size", "socket_timeout", "ssl_check_hostname",

	// ioredis and node-redis
	"autoResendUnfulfilledCommands", "autoResubscribe", "commandTimeout", "connectTimeout", "connectionName",
	"disableClientInfo", "disableOfflineQueue", "enableAutoPipelining", "enableOfflineQueue", "enableReadyCheck",
	"family", "keepAlive", "lazyConnect", "maxLoadingRetryTime", "maxRetriesPerRequest", "noDelay", "pingInterval",
	"readOnly", "showFriendlyErrorStack", "socketTimeout", "stringNumbers",
}

// pythonNodeParams returns the setters for the URLs of redis-py, ioredis and node-redis. They
// cannot select other locks, so they may be empty.
func (p *parser) pythonNodeParams() map[string]setter {
	setters := map[string]setter{
		"ssl_ca_certs":  keep(&p.tls.CA),
		"ssl_certfile":  keep(&p.tls.Cert),
		"ssl_keyfile":   keep(&p.tls.Key),
		"ssl_cert_reqs": p.setCertReqs,
		"encoding":      checkEncoding,
	}
	for _, name := range tuningParams {
		setters[name] = checkPlain
	}
	return setters
}

var plainValue = lazyregexp.New(`^[\w .,:()\[\]-]*$`)

// checkPlain keeps an ignored value from swallowing another parameter, as in family=0?db=2.
func checkPlain(v storeurl.Param) error {
	if !plainValue().MatchString(v.Value) {
		return rediserr.Invalid("parameter %s is neither a number nor a word; separate parameters with &", v.Name)
	}
	return nil
}

// checkEncoding refuses an encoding with which redis-py gives a name another key.
func checkEncoding(v storeurl.Param) error {
	if !slices.Contains([]string{"utf-8", "utf8", "utf_8", "ascii"}, strings.ToLower(v.Value)) {
		return rediserr.Invalid("parameter encoding is not utf-8, in which Holdfast stores names; use encoding=utf-8")
	}
	return nil
}

// setCertReqs also takes Celery's spelling. A client verifies an optional certificate too.
func (p *parser) setCertReqs(v storeurl.Param) error {
	switch strings.TrimPrefix(strings.ToLower(v.Value), "cert_") {
	case "required", "optional", "full", "true", "1":
		return nil
	case "none":
		v.Value = "true"
		return keep(&p.tls.Insecure)(v)
	}
	return rediserr.Invalid("parameter ssl_cert_reqs is neither required nor none; use required")
}
