package redisurl

import (
	"strings"

	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
)

// equivalents maps the parameters of other Redis clients, in lower case and without
// underscores, to ours. They are not aliases, because units and details differ.
var equivalents = map[string]string{
	"database": "db", "defaultdatabase": "db", "virtualhost": "db",
	"keyprefix": "prefix", "namespace": "prefix",
	"user": "username", "auth": "password", "pass": "password", "pwd": "password",
	"name": "client_name", "connectionname": "client_name",

	"sockettimeout": "timeout", "commandtimeout": "timeout", "synctimeout": "timeout",
	"socketconnecttimeout": "dial_timeout", "connecttimeout": "dial_timeout",

	"master": "master_name", "masterset": "master_name", "sentinelmasterid": "master_name", "servicename": "master_name",
	"sentinelusername": "sentinel_user", "sentinelpassword": "sentinel_password_file",

	"sslcacerts": "tls_ca", "sslca": "tls_ca", "sslrootcert": "tls_ca", "cacert": "tls_ca", "cafile": "tls_ca",
	"sslcertfile": "tls_cert", "sslcert": "tls_cert", "cert": "tls_cert",
	"sslkeyfile": "tls_key", "sslkey": "tls_key",
	"sni": "tls_server_name", "servername": "tls_server_name", "sslhost": "tls_server_name", "sslcheckhostname": "tls_server_name",
	"insecure": "tls_insecure", "insecureskipverify": "tls_insecure",
}

// checkForeign handles a parameter that is none of the known ones. It accepts one that
// only repeats what the scheme says, and otherwise names the equivalent if there is one.
func (s scheme) checkForeign(v storeurl.Param, known []string) error {
	name := strings.ToLower(strings.ReplaceAll(v.Name, "_", ""))
	switch name {
	case "ssl", "tls":
		switch on, err := v.Bool(); {
		case err != nil || on == s.tls:
			return err
		case on:
			return s.requireTLS(v.Name)
		}
		return rediserr.Invalid("parameter %s contradicts the scheme, which uses TLS; remove the parameter", v.Name)
	case "sslcertreqs", "verifypeer", "rejectunauthorized":
		switch strings.ToLower(v.Value) {
		case "required", "cert_required", "full", "true", "1":
			return s.requireTLS(v.Name)
		case "none", "cert_none", "false", "0":
			return rediserr.Invalid("parameter %s belongs to another client; to accept any certificate, use tls_insecure=true with a TLS scheme such as rediss://", v.Name)
		}
	}
	if ours := equivalents[name]; ours != "" {
		return rediserr.Invalid("parameter %s belongs to another client; use %s", v.Name, ours)
	}
	return v.Unknown(known...)
}
