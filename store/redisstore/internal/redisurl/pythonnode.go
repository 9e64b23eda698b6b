package redisurl

import (
	"crypto/tls"
	"slices"
	"strings"

	"github.com/holdfast-go/holdfast/internal/lazyregexp"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/storeurl"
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
		"ssl_ca_certs":    keep(&p.tls.CA),
		"ssl_ca_path":     p.setCAPath,
		"ssl_min_version": p.setMinVersion,
		"ssl_certfile":    keep(&p.tls.Cert),
		"ssl_keyfile":     keep(&p.tls.Key),
		"ssl_cert_reqs":   p.setCertReqs,
		"encoding":        checkEncoding,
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
		return lockerr.Invalid("parameter %s is neither a number nor a word; separate parameters with &", v.Name)
	}
	return nil
}

// checkEncoding refuses an encoding with which redis-py gives a name another key.
func checkEncoding(v storeurl.Param) error {
	if !slices.Contains([]string{"utf-8", "utf8", "utf_8", "ascii"}, strings.ToLower(v.Value)) {
		return lockerr.Invalid("parameter encoding is not utf-8, in which Holdfast stores names; use encoding=utf-8")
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
	return lockerr.Invalid("parameter ssl_cert_reqs is neither required nor none; use required")
}

// dropUnusedTrust lets a URL name authorities although ssl_cert_reqs=none ignores them, as redis-py does.
func (p *parser) dropUnusedTrust() error {
	if p.tls.Insecure.Name != "ssl_cert_reqs" {
		return nil
	}
	if strings.HasPrefix(p.tls.CA.Name, "ssl_") {
		p.tls.CA = storeurl.Param{}
	}
	if p.tls.CA.Value != "" || p.tls.ServerName.Value != "" {
		return lockerr.Invalid("ssl_cert_reqs=none accepts any certificate, so tls_ca and tls_server_name have no effect; remove ssl_cert_reqs")
	}
	return nil
}

func (p *parser) setCAPath(v storeurl.Param) error {
	p.tls.CAIsFolder = true
	return keep(&p.tls.CA)(v)
}

// setMinVersion takes the numbers of Python's ssl.TLSVersion, in which -2 is the oldest version
// and -1 the newest. Holdfast uses none before TLS 1.2.
func (p *parser) setMinVersion(v storeurl.Param) error {
	switch v.Value {
	case "-2", "768", "769", "770", "771":
		return nil
	case "-1", "772":
		p.minTLSVersion = tls.VersionTLS13
		return nil
	}
	return lockerr.Invalid("parameter ssl_min_version is not the number of a version; use 771 for TLS 1.2 or 772 for TLS 1.3")
}
