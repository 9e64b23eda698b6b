package storeurl

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-go/holdfast/internal/lazyregexp"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// EachParam calls f for every parameter. Its error lists all of theirs, so that another
// client's URL can be corrected in one round.
func (u *URL) EachParam(f func(Param) error) error {
	var errs []error
	for _, p := range u.Params {
		errs = append(errs, f(p))
	}
	return Join(errs...)
}

// Join returns the mistakes in a URL as one error, or nil if all are nil.
func Join(errs ...error) error {
	errs = slices.DeleteFunc(errs, func(err error) bool { return err == nil })
	if len(errs) < 2 {
		return lockerr.Join(errs...)
	}
	var list strings.Builder
	for i, err := range errs {
		fmt.Fprintf(&list, " (%d) %s", i+1, strings.TrimPrefix(err.Error(), lockerr.ErrInvalid.Error()+": "))
	}
	return lockerr.Invalid("the URL needs %d changes:%s", len(errs), list.String())
}

// equivalents maps the parameters of other clients, in lower case and without underscores
// or hyphens, to ours. They are not aliases, because units and details differ.
var equivalents = map[string]string{
	"database": "db", "defaultdatabase": "db", "virtualhost": "db",
	"keyprefix": "prefix", "namespace": "prefix",
	"dbname": "db", "dbindex": "db", "tablename": "table", "collectionname": "collection",
	"endpointurl": "endpoint", "endpointoverride": "endpoint", "regionname": "region", "awsregion": "region", "profilename": "profile", "awsprofile": "profile",
	"forcepathstyle": "path_style", "s3forcepathstyle": "path_style", "usepathstyle": "path_style",
	"serversideencryption": "sse", "encryption": "sse", "ssetype": "sse", "kmskey": "sse_kms_key_id", "kmskeyid": "sse_kms_key_id", "ssekmskeyid": "sse_kms_key_id",
	"kubecontext": "context", "configcontext": "context", "configpath": "kubeconfig", "apiserver": "server",

	"user": "username", "auth": "password", "pass": "password", "pwd": "password",
	"name": "client_name", "connectionname": "client_name",

	"sockettimeout": "timeout", "commandtimeout": "timeout", "synctimeout": "timeout",
	"socketconnecttimeout": "dial_timeout", "connecttimeout": "dial_timeout",
	"sessiontimeout": "session_timeout",

	"master": "master_name", "masterset": "master_name", "sentinelmasterid": "master_name", "servicename": "master_name",
	"sentinelusername": "sentinel_user", "sentinelpassword": "sentinel_password_file",

	"ssl": "tls", "usessl": "tls", "secure": "tls",
	"sslcacerts": "tls_ca", "sslca": "tls_ca", "sslrootcert": "tls_ca", "cacert": "tls_ca", "cafile": "tls_ca",
	"sslcertfile": "tls_cert", "sslcert": "tls_cert", "cert": "tls_cert",
	"sslkeyfile": "tls_key", "sslkey": "tls_key", "key": "tls_key",
	"sni": "tls_server_name", "servername": "tls_server_name", "sslhost": "tls_server_name", "sslcheckhostname": "tls_server_name",
	"insecure": "tls_insecure", "insecureskipverify": "tls_insecure",
}

// places matches the names under which other clients take a part of the locks' place.
var places = lazyregexp.New(`prefix|^db|database|^ns$|namespace|schema|bucket|folder|dir|path$|root$|host|^port$|endpoint|server$|url$|uri$|addr|cluster|context|^coll|index`)

// Unknown returns the error for a parameter that is none of the known ones. It never advises
// dropping the parameter, because that may select other locks than the user meant.
func (p Param) Unknown(known ...string) error {
	known = slices.Concat(known, clientParams)
	plain := strings.ToLower(strings.NewReplacer("_", "", "-", "").Replace(p.Name))
	if ours := equivalents[plain]; slices.Contains(known, ours) {
		if strings.HasSuffix(ours, "timeout") {
			ours += " with a unit, as in " + ours + "=5s"
		}
		return lockerr.Invalid("parameter %s belongs to another client; use %s", p.Name, ours)
	}
	for _, name := range known {
		if isTypo(strings.ToLower(p.Name), name) {
			return lockerr.Invalid("%s is unknown; did you mean %s?", p.label, name)
		}
	}
	own := row(resolve(p.scheme)).ownParams
	main := slices.DeleteFunc(slices.Sorted(slices.Values(known)), func(name string) bool { return !isPublicParam(name) && !slices.Contains(own, name) })
	advice := "use"
	if places().MatchString(plain) {
		advice = "its value may select the locks, so give the other clients' place in"
	}
	return lockerr.Invalid("%s is unknown; %s the form %s, whose main parameters are %s", p.label, advice, parts{scheme: p.scheme}.form(), strings.Join(main, ", "))
}

// isTypo reports whether s differs from name in at most two adjacent bytes.
func isTypo(s, name string) bool {
	limit := min(2, len(name)/3)
	for s != "" && name != "" && s[0] == name[0] {
		s, name = s[1:], name[1:]
	}
	for s != "" && name != "" && s[len(s)-1] == name[len(name)-1] {
		s, name = s[:len(s)-1], name[:len(name)-1]
	}
	return max(len(s), len(name)) <= limit
}
