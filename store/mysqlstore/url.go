package mysqlstore

import (
	"cmp"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/internal/urlfile"
	"github.com/holdfast-go/holdfast/internal/usertext"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// These variables keep credentials out of URLs. Each applies if the URL has no such value.
const (
	userEnv     = "HOLDFAST_MYSQL_USER"
	passwordEnv = "HOLDFAST_MYSQL_PASSWORD"

	urlForm = "mysql://USER:PASSWORD@HOST:PORT/DATABASE"
)

// A config is a parsed URL. The files that it names have not been read.
type config struct {
	driver       *mysql.Config
	table        table
	timeout      time.Duration
	passwordFile storeurl.Param
	tlsMode      tlsMode
	tlsParams    urlfile.TLSParams
}

// A tlsMode is a value of MySQL's ssl-mode option.
type tlsMode int

const (
	tlsUnset tlsMode = iota // like tlsPreferred, but also accepts a server whose TLS is unusable
	tlsDisabled
	tlsPreferred
	tlsRequired
	tlsVerifyCA
	tlsVerifyIdentity
)

// tlsModes has the spellings of go-sql-driver, MySQL and MariaDB.
var tlsModes = map[string]tlsMode{
	"false": tlsDisabled, "0": tlsDisabled, "disabled": tlsDisabled, "disable": tlsDisabled,
	"preferred":   tlsPreferred,
	"skip-verify": tlsRequired, "required": tlsRequired, "trust": tlsRequired,
	"verify_ca": tlsVerifyCA, "verify-ca": tlsVerifyCA,
	"true": tlsVerifyIdentity, "1": tlsVerifyIdentity, "verify_identity": tlsVerifyIdentity, "verify-full": tlsVerifyIdentity,
}

// synonyms maps the parameters of MySQL's own URLs and of JDBC to Holdfast's.
var synonyms = map[string]string{
	"ssl-mode": "tls", "ssl_mode": "tls", "sslMode": "tls", "sslmode": "tls",
	"ssl-ca": "tls_ca", "ssl-cert": "tls_cert", "ssl-key": "tls_key", "username": "user",
}

func parseURL(raw string) (*config, error) {
	u, err := storeurl.ParseServer(raw)
	if err != nil {
		return nil, err
	}
	if u.Scheme != "mysql" {
		return nil, lockerr.Invalid("the URL has another store's scheme; use the form %s", urlForm)
	}
	for i, p := range u.Params {
		u.Params[i].Name = cmp.Or(synonyms[p.Name], p.Name)
	}
	if err := u.CheckRepeats(); err != nil {
		return nil, err
	}
	d := mysql.NewConfig()
	d.User, d.Passwd, d.DBName = u.User, u.Password, strings.Trim(u.Path, "/")
	c := &config{driver: d, table: table{name: sqlstore.DefaultTable}}
	var errs []error
	for _, p := range u.Params {
		errs = append(errs, c.set(p))
	}
	if len(u.Hosts) > 0 || cmp.Or(errs...) == nil { // A refused parameter may be the socket.
		errs = append(errs, c.setAddress(u.Hosts))
	}
	if err := storeurl.Join(errs...); err != nil {
		return nil, err
	}
	d.User = cmp.Or(d.User, usertext.Value(os.Getenv(userEnv)))
	if d.Net == "unix" || slices.ContainsFunc(u.Params, turnsTLSOff) {
		c.tlsMode = cmp.Or(c.tlsMode, tlsDisabled)
	}
	return c, c.validate()
}

func (c *config) set(p storeurl.Param) (err error) {
	switch p.Name {
	case "table":
		c.table, err = parseTable(p.Value)
	case "user":
		err = setCredential(&c.driver.User, p)
	case "password": // JDBC URLs have an empty one for an account without a password.
		return setCredential(&c.driver.Passwd, p)
	case "socket":
		c.driver.Net, c.driver.Addr = "unix", p.Value
	case "timeout":
		c.timeout, err = p.Timeout()
	case "password_file":
		c.passwordFile = p
	case "tls":
		var ok bool
		if c.tlsMode, ok = tlsModes[strings.ToLower(p.Value)]; !ok {
			err = lockerr.Invalid("the TLS mode is unknown; use true, false, preferred, required or verify_ca")
		}
	case "allowCleartextPasswords":
		c.driver.AllowCleartextPasswords, err = p.Bool()
	case "allowNativePasswords":
		c.driver.AllowNativePasswords, err = p.Bool()
	case "allowPublicKeyRetrieval": // Without TLS, the driver always retrieves the key.
		if allow, _ := p.Bool(); !allow {
			err = lockerr.Invalid("parameter %s can only be true; use tls=true instead", p.Name)
		}
	default:
		field := c.tlsParams.ByName()[p.Name]
		if field == nil {
			return checkForeign(p)
		}
		*field = p
	}
	if p.Value == "" {
		return lockerr.Invalid("parameter %s is empty; is a variable unset?", p.Name)
	}
	return err
}

func setCredential(s *string, p storeurl.Param) error {
	if *s != "" {
		return lockerr.Invalid("parameter %s is also set before the host; give it once, as in %s", p.Name, urlForm)
	}
	*s = p.Value
	return nil
}

func (c *config) setAddress(hosts []storeurl.Host) error {
	switch {
	case len(hosts) > 1:
		return lockerr.Invalid("the URL has several hosts; give the one address that leads to the primary")
	case c.driver.Net == "unix":
		if len(hosts) == 1 && hosts[0].Name != "localhost" {
			return lockerr.Invalid("the URL has both a host and a socket; keep the one that leads to the other clients' server")
		}
	case len(hosts) == 0:
		return storeurl.ErrNoHost
	default:
		c.driver.Net, c.driver.Addr = "tcp", hosts[0].Addr("3306")
	}
	return nil
}

func (c *config) validate() error {
	switch d, t := c.driver, c.tlsParams; {
	case d.DBName == "" || strings.Contains(d.DBName, "/"):
		return lockerr.Invalid("the URL does not name one database; use the form %s", urlForm)
	case d.Passwd != "" && c.passwordFile.Value != "":
		return lockerr.Invalid("the URL has both a password and password_file; remove the password")
	case c.tlsMode < tlsPreferred && t != urlfile.TLSParams{},
		c.tlsMode < tlsVerifyCA && t.CA.Value != "",
		c.tlsMode < tlsVerifyIdentity && t.ServerName.Value+t.Insecure.Value != "":
		return lockerr.Invalid("the URL has a TLS parameter that has no effect in its TLS mode; set tls=true")
	case c.tlsMode == tlsVerifyCA && t.CA.Value == "":
		return lockerr.Invalid("the TLS mode verify_ca would accept any public certificate; set tls_ca")
	}
	return nil
}
