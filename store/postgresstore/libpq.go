package postgresstore

import (
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/jackc/pgservicefile"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/holdfast-go/holdfast/internal/lazyregexp"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/internal/textfile"
	"github.com/holdfast-go/holdfast/internal/urlfile"
	"github.com/holdfast-go/holdfast/internal/usertext"
)

// variables maps libpq's variables to its keywords.
var variables = map[string]string{
	"PGHOST": "host", "PGPORT": "port", "PGDATABASE": "dbname", "PGUSER": "user", "PGPASSFILE": "passfile",
	"PGSERVICE": "service", "PGSERVICEFILE": "servicefile", "PGAPPNAME": "application_name", "PGOPTIONS": "options", "PGTZ": "timezone",
	"PGCONNECT_TIMEOUT": "connect_timeout", "PGTARGETSESSIONATTRS": "target_session_attrs",
	"PGSSLMODE": "sslmode", "PGSSLROOTCERT": "sslrootcert", "PGSSLCERT": "sslcert", "PGSSLKEY": "sslkey", "PGSSLPASSWORD": "sslpassword",
	"PGSSLCERTMODE": "sslcertmode", "PGSSLSNI": "sslsni", "PGSSLNEGOTIATION": "sslnegotiation",
	"PGCHANNELBINDING": "channel_binding", "PGREQUIREAUTH": "require_auth",
	"PGMINPROTOCOLVERSION": "min_protocol_version", "PGMAXPROTOCOLVERSION": "max_protocol_version",
	"PGHOSTADDR": "hostaddr", "PGREQUIRESSL": "requiressl", "PGGSSENCMODE": "gssencmode", "PGREQUIREPEER": "requirepeer",
	"PGSSLCRL": "sslcrl", "PGSSLCRLDIR": "sslcrldir",
	"PGSSLMINPROTOCOLVERSION": "ssl_min_protocol_version", "PGSSLMAXPROTOCOLVERSION": "ssl_max_protocol_version",
}

// unsupported has the settings of libpq that pgx lacks, and that select the server or protect the
// connection. An empty value is accepted, and so are those that ask for what pgx does anyway.
var unsupported = map[string]struct {
	remedy   string
	accepted []string
}{
	"hostaddr":                 {"use host, and tls_server_name if the certificate has another name", nil},
	"requiressl":               {"use sslmode", []string{"0"}},
	"gssencmode":               {"use sslmode=verify-full", []string{"disable", "prefer"}},
	"requirepeer":              {"remove it, and restrict the socket's directory", nil},
	"sslcrl":                   {"remove it", nil},
	"sslcrldir":                {"remove it", nil},
	"ssl_min_protocol_version": {"use TLSv1.2, or set it on the server", []string{"tlsv1", "tlsv1.1", "tlsv1.2"}},
	"ssl_max_protocol_version": {"use TLSv1.3, or set it on the server", []string{"tlsv1.3"}},
}

// settings holds libpq's settings by keyword. The name of each says where it came from.
type settings map[string]storeurl.Param

// parseConfig is like pgxpool.ParseConfig, but reads the variables and the service file
// as editors save them. The other files are left to the caller, who finds them in the
// returned settings. The URL is "postgres:" + rest, and u is its parsed form.
func parseConfig(rest string, u *storeurl.URL) (*pgxpool.Config, settings, error) {
	outside, own := defaultFiles(), settings{}
	for name, keyword := range variables {
		value := os.Getenv(name)
		if keyword != "sslpassword" {
			value = usertext.Value(value)
		}
		if value != "" {
			outside[keyword] = storeurl.Param{Name: name, Value: value}
		}
	}
	for _, p := range u.Params {
		own[p.Name] = p.WithPlus()
	}
	service, err := outside.with(own).readService()
	if err != nil {
		return nil, nil, err
	}
	outside = outside.with(service)
	all := outside.with(own)
	if err := all.checkSupported(); err != nil {
		return nil, nil, err
	}

	hidden := settings{"passfile": {}, "sslcert": {}, "sslkey": {}}
	if all["sslrootcert"].Value != "system" {
		hidden["sslrootcert"] = storeurl.Param{}
	}
	if service != nil {
		// Nothing keeps pgx from reading a service file, so it gets an empty one. If
		// that cannot be created, it reads the real one.
		if f, err := os.CreateTemp("", "holdfast-service-"); err == nil {
			defer os.Remove(f.Name())
			if _, err := f.WriteString("[none]\n"); f.Close() == nil && err == nil {
				hidden["service"], hidden["servicefile"] = storeurl.Param{Value: "none"}, storeurl.Param{Value: f.Name()}
			}
		}
	}
	// Of a repeated parameter, pgx uses the last. Any parameter overrides the address.
	address, query, _ := strings.Cut(rest, "?")
	outside.dropThoseIn(address)
	params := slices.Concat(outside.encode(), strings.FieldsFunc(query, func(c rune) bool { return c == '&' }), hidden.encode())
	config, err := pgxpool.ParseConfig("postgres:" + address + "?" + strings.Join(params, "&"))
	if err != nil {
		return nil, nil, configError(err)
	}
	maps.DeleteFunc(config.ConnConfig.RuntimeParams, func(keyword, _ string) bool {
		_, checked := unsupported[keyword]
		return checked || slices.Contains(tuningParams, keyword)
	})
	return config, all, nil
}

// checkSupported refuses a setting that psql would honor and pgx would not. With PGHOSTADDR, the
// locks would otherwise be on another server than the data.
func (s settings) checkSupported() error {
	for _, keyword := range slices.Sorted(maps.Keys(unsupported)) {
		p, rule := s[keyword], unsupported[keyword]
		if p.Value != "" && !slices.Contains(rule.accepted, strings.ToLower(p.Value)) {
			return lockerr.Invalid("%s asks for what this client does not support; %s", p.Name, rule.remedy)
		}
	}
	return nil
}

// with returns the settings of both, and those of other where they differ.
func (s settings) with(other settings) settings {
	s = maps.Clone(s)
	maps.Copy(s, other)
	return s
}

func (s settings) encode() (params []string) {
	for _, keyword := range slices.Sorted(maps.Keys(s)) {
		params = append(params, escape(keyword)+"="+escape(s[keyword].Value))
	}
	return params
}

// escape encodes a value for pgx, to which a + is not a space.
func escape(s string) string { return strings.ReplaceAll(url.QueryEscape(s), "+", "%20") }

// addressParts splits //USER:PASSWORD@HOST:PORT/DATABASE. A list of hosts has a list of
// ports, even if they are all empty.
var addressParts = lazyregexp.New(`(?s)^//(?:([^:@/]*):?([^@/]*)@)?(\[[^\]]*\]|[^:,/]*)([^/]*)/?(.*)`)

// dropThoseIn removes the settings that an address has.
func (s settings) dropThoseIn(address string) {
	parts := addressParts().FindStringSubmatch(address)
	for keyword, part := range map[string]int{"user": 1, "password": 2, "host": 3, "port": 4, "dbname": 5, "database": 5} {
		if parts[part] != "" {
			delete(s, keyword)
		}
	}
}

// defaultFiles returns the files that libpq reads if nothing names others.
func defaultFiles() settings {
	s := settings{"passfile": {Name: "passfile"}, "servicefile": {Name: "servicefile"}}
	set := func(keyword string, path ...string) {
		s[keyword] = storeurl.Param{Name: keyword, Value: filepath.Join(path...)}
	}
	exists := func(path ...string) bool { _, err := os.Stat(filepath.Join(path...)); return err == nil }
	var dir string
	if home, err := os.UserHomeDir(); err == nil {
		dir = filepath.Join(home, ".postgresql")
		set("passfile", home, ".pgpass")
		set("servicefile", home, ".pg_service.conf")
	}
	if appData := os.Getenv("APPDATA"); runtime.GOOS == "windows" && appData != "" {
		dir = filepath.Join(appData, "postgresql")
		set("passfile", dir, "pgpass.conf")
		if exists(dir, ".pg_service.conf") {
			set("servicefile", dir, ".pg_service.conf")
		}
	}
	if dir != "" && exists(dir, "root.crt") {
		set("sslrootcert", dir, "root.crt")
	}
	if dir != "" && exists(dir, "postgresql.crt") && exists(dir, "postgresql.key") {
		set("sslcert", dir, "postgresql.crt")
		set("sslkey", dir, "postgresql.key")
	}
	return s
}

// readService returns the settings of the selected service, or nil if none is selected.
func (s settings) readService() (settings, error) {
	name, selected := s["service"]
	if !selected {
		return nil, nil
	}
	text, err := urlfile.ReadText(s["servicefile"])
	if err != nil {
		return nil, lockerr.Invalid("%s: %w; specify a readable service file for %s", text.Name, err, name.Name)
	}
	if err := textfile.Check(text.Decoded, "#"); err != nil {
		return nil, lockerr.Invalid("%s: %w", text.Name, err)
	}
	file, err := pgservicefile.ParseServicefile(strings.NewReader(text.Decoded))
	if err != nil {
		return nil, lockerr.Invalid("%s: %w; correct the service file", text.Name, err)
	}
	service, err := file.GetService(name.Value)
	if err != nil {
		return nil, lockerr.Invalid("%s has no section for the service; check %s", text.Name, name.Name)
	}
	found := settings{}
	for keyword, value := range service.Settings {
		if keyword != "sslpassword" && slices.Contains(slices.Collect(maps.Values(variables)), keyword) {
			value = usertext.Value(value) // In a password or a search path, quotes can be meant.
		}
		p := storeurl.Param{Name: keyword, Value: value}
		if _, checked := unsupported[keyword]; checked {
			p.Name += " in " + text.Name
		}
		found[keyword] = p
	}
	return found, nil
}
