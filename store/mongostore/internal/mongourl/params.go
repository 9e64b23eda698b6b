package mongourl

import (
	"net/url"
	"slices"
	"strconv"
	"strings"

	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/storeurl"
)

// Like the drivers, this package ignores the case of a parameter's name.
var (
	sharedParams = []string{"collection", "password_file", "timeout", "tls", "tls_ca", "tls_cert", "tls_insecure", "tls_key", "tls_server_name"}

	// driverParams are passed to the driver.
	driverParams = []string{
		"appname", "authmechanism", "authmechanismproperties", "authsource", "compressors", "connect", "connecttimeoutms",
		"directconnection", "heartbeatfrequencyms", "loadbalanced", "localthresholdms", "maxidletimems", "replicaset",
		"servermonitoringmode", "srvmaxhosts", "srvservicename", "zlibcompressionlevel", "zstdcompressionlevel",
	}

	// ignoredParams tune an application's own requests.
	ignoredParams = []string{
		"enableoverloadretargeting", "fsync", "j", "journal", "maxadaptiveretries", "maxconnecting", "maxlifetimems", "maxpoolsize",
		"maxstalenessseconds", "minpoolsize", "poolsize", "readconcernlevel", "readpreference", "readpreferencetags", "retryreads",
		"retrywrites", "safe", "serverselectiontimeoutms", "serverselectiontryonce", "slaveok", "sockettimeoutms", "timeoutms",
		"tlsdisablecertificaterevocationcheck", "tlsdisableocspendpointcheck", "usenewurlparser", "useunifiedtopology",
		"uuidrepresentation", "w", "waitqueuemultiple", "waitqueuetimeoutms", "wtimeout", "wtimeoutms",
	}
)

var (
	passwordMechanisms = []string{"SCRAM-SHA-256", "SCRAM-SHA-1", "PLAIN"}
	otherMechanisms    = []string{"MONGODB-X509", "MONGODB-AWS", "MONGODB-OIDC", "GSSAPI"}
)

// params holds the parameters of a URL by their use.
type params struct {
	shared []storeurl.Param // under the names that all stores use
	driver url.Values
	weaker []string
}

func sortParams(u *storeurl.URL) (*params, error) {
	s := &params{driver: url.Values{}}
	err := u.EachParam(func(p storeurl.Param) error { return s.add(p, u.Scheme == srvScheme) })
	// As in the drivers, an SRV name or a TLS file turns TLS on.
	if s.find("tls") < 0 && (u.Scheme == srvScheme || s.find("tls_ca") >= 0 || s.find("tls_cert") >= 0) {
		s.shared = append(s.shared, storeurl.Param{Name: "tls", Value: "true"})
	}
	return s, err
}

func (s *params) add(p storeurl.Param, srv bool) error {
	name := strings.ToLower(p.Name)
	switch name {
	case "ssl":
		return s.share(p, "tls")
	case "tlscafile", "sslcertificateauthorityfile", "ssl_ca_certs":
		return s.share(p, "tls_ca")
	case "tlscertificatekeyfile", "sslclientcertificatekeyfile":
		return s.share(p, "tls_cert", "tls_key")
	case "tlscertificatefile":
		return s.share(p, "tls_cert")
	case "tlsprivatekeyfile":
		return s.share(p, "tls_key")
	case "tlsinsecure", "sslinsecure", "tlsallowinvalidcertificates":
		if on, err := p.Bool(); !on {
			return err
		}
		return s.share(p, "tls_insecure")
	case "tlsallowinvalidhostnames", "sslinvalidhostnameallowed":
		if on, err := p.Bool(); !on {
			return err
		}
		return lockerr.Invalid("parameter %s is not supported; set tls_server_name to a name in the server's certificate", p.Name)
	case "tlscertificatekeyfilepassword", "sslclientcertificatekeypassword":
		return lockerr.Invalid("parameter %s is not supported; remove the key's passphrase with openssl pkey -in FILE -out NEWFILE", p.Name)
	case "user", "username", "password":
		return s.share(p, name) // for its advice
	}
	switch {
	case slices.Contains(sharedParams, name):
		return s.share(p, name)
	case slices.Contains(driverParams, name):
		return s.pass(p, name, srv)
	case !slices.Contains(ignoredParams, name):
		return p.Unknown(slices.Concat(sharedParams, driverParams, ignoredParams)...)
	case weakens(name, strings.ToLower(p.Value)):
		s.weaker = append(s.weaker, p.Name)
	}
	return nil
}

func (s *params) find(name string) int {
	return slices.IndexFunc(s.shared, func(p storeurl.Param) bool { return p.Name == name })
}

func (s *params) share(p storeurl.Param, names ...string) error {
	written := p.Name
	for _, p.Name = range names {
		if i := s.find(p.Name); i < 0 {
			s.shared = append(s.shared, p)
		} else if s.shared[i].Value != p.Value {
			return errContradiction(written)
		}
	}
	return nil
}

func errContradiction(name string) error {
	return lockerr.Invalid("parameter %s contradicts an earlier one; set it once", name)
}

// pass checks a parameter by itself, because the driver does not say which one is invalid.
func (s *params) pass(p storeurl.Param, name string, srv bool) error {
	valid := true
	switch name {
	case "authmechanism":
		if p.Value = strings.ToUpper(p.Value); p.Value == "DEFAULT" { // from Compass
			return nil
		}
		valid = slices.Contains(passwordMechanisms, p.Value) || slices.Contains(otherMechanisms, p.Value)
	case "authmechanismproperties": // They depend on the mechanism.
	case "srvservicename":
		valid = srv && len(p.Value) < 63
	case "srvmaxhosts":
		_, err := strconv.ParseUint(p.Value, 10, 16)
		valid = srv && err == nil
	case "connect", "directconnection", "loadbalanced":
		if p.Value = strings.ToLower(p.Value); name == "connect" && p.Value == "replicaset" { // the default
			return nil
		}
		fallthrough
	default:
		valid = options.Client().ApplyURI("mongodb://host/?"+name+"="+url.QueryEscape(p.Value)).Validate() == nil
	}
	switch {
	case p.Value == "":
		return lockerr.Invalid("parameter %s is empty; is a variable unset?", p.Name)
	case !valid:
		return lockerr.Invalid("the MongoDB driver does not accept parameter %s as it is; correct its value", p.Name)
	case s.driver.Has(name) && s.driver.Get(name) != p.Value:
		return errContradiction(p.Name)
	}
	s.driver.Set(name, p.Value)
	return nil
}

func weakens(name, value string) bool {
	switch name {
	case "w":
		return value != "majority"
	case "j", "journal", "safe":
		return value == "false"
	case "slaveok":
		return value == "true"
	case "readpreference":
		return value != "primary"
	case "readconcernlevel":
		return value == "local" || value == "available"
	}
	return false
}
