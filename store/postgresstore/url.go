package postgresstore

import (
	"cmp"
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/holdfast-go/holdfast/internal/lazyregexp"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/internal/urlfile"
	"github.com/holdfast-go/holdfast/internal/usertext"
)

const passwordEnv = "HOLDFAST_POSTGRES_PASSWORD"

// tuningParams tune the pools and sockets of other clients. They have no effect here,
// but pgx would send them to the server, which rejects them.
var tuningParams = []string{
	"keepalives", "keepalives_count", "keepalives_idle", "keepalives_interval", "load_balance_hosts", "sslcompression", "fallback_application_name", // libpq
	"gsslib", "gssdelegation", "sslkeylogfile",
	"connection_limit", "pool_timeout", "socket_timeout", "statement_cache_size", "pgbouncer", // Prisma
	"pool", "encoding", "prepared_statements", "checkout_timeout", "reconnect", "pool_size", // Rails, Ecto
	"serverVersion", "charset", "prepareThreshold", "binary_parameters", "uselibpqcompat", "supa", // Doctrine, JDBC, lib/pq, Node, Supabase
	"reWriteBatchedInserts", "tcpKeepAlive", "stringtype", "targetServerType", "loadBalanceHosts", "preferQueryMode", "binaryTransfer", "autosave", // JDBC
	"defaultRowFetchSize", "preparedStatementCacheQueries", "assumeMinServerVersion", "useUnicode", "characterEncoding", "autoReconnect",
	"prepared_statement_cache_size", "max_cached_statement_lifetime", "min_size", "max_size", // asyncpg
	"max_conns", "max_idle_conns", "max_conn_lifetime", "max_conn_idle_time", // Ory
}

// libpqOnly matches what libpq accepts and package storeurl does not: a socket directory
// or only a port in place of the host, and an @ in the parameter user.
var libpqOnly = lazyregexp.New(`^(\w+://(?:[^@/?]*@)?)(?:%2[Ff][^@/?]*|:\d+)([/?]|$)|([?&]user=[^&@]*)@`)

// fileParam matches a file parameter. Its path may have spaces, which pgx rejects.
var fileParam = lazyregexp.New(`[?&](password_file|tls_ca|tls_cert|tls_key|passfile|servicefile|sslrootcert|sslcert|sslkey)=[^&]*`)

// urlConfig holds the settings of a URL.
type urlConfig struct {
	*pgxpool.Config
	timeout time.Duration // of a request; 0 if the URL sets none
}

// parseURL returns the settings of a URL. The meaning is that of pgx. Package storeurl
// first rejects slips that could put a part of the password into an error.
func parseURL(raw string) (*urlConfig, table, error) {
	raw = usertext.Clean(raw)
	if at := strings.IndexByte(raw, '@'); at >= 0 { // libpq has no fragments
		raw = strings.ReplaceAll(raw[:at], "#", "%23") + raw[at:]
	}
	scheme, rest := storeurl.Cut(raw)
	if scheme != "" {
		raw = scheme + ":" + rest
	}
	u, err := storeurl.ParseServer(libpqOnly().ReplaceAllString(raw, "$1$2$3"))
	if err != nil {
		return nil, table{}, err
	}
	if !slices.Contains(schemes, u.Scheme) {
		return nil, table{}, lockerr.Invalid("the URL must start with postgres://")
	}
	if err := u.EachParam(checkParam); err != nil {
		return nil, table{}, err
	}
	if rest, err = appendEquivalents(rest, u); err != nil {
		return nil, table{}, err
	}
	rest = fileParam().ReplaceAllStringFunc(rest, strings.NewReplacer(" ", "%20").Replace)
	config, libpq, err := parseConfig(rest, u)
	if err != nil {
		return nil, table{}, err
	}
	conn := config.ConnConfig
	delete(conn.RuntimeParams, storeurl.EpochParam)
	delete(conn.RuntimeParams, storeurl.TTLParam)
	var name, schema string
	var timeout time.Duration
	var passwordFile storeurl.Param
	var tls urlfile.TLSParams
	files := tls.ByName()
	files["password_file"] = &passwordFile
	for _, p := range u.Params {
		_, first := conn.RuntimeParams[p.Name]
		switch {
		case p.Name == "ssl":
			delete(conn.RuntimeParams, p.Name)
			continue
		case p.Name == "timeout":
			timeout, err = p.Timeout()
		case p.Name == "ApplicationName", p.Name == "connectTimeout", isSchemaList(p): // see appendEquivalents
		case p.Name == "table":
			name, err = p.Literal()
		case p.Name == "schema", p.Name == "currentSchema":
			schema, err = p.Literal()
		case files[p.Name] != nil:
			*files[p.Name] = p
		default:
			continue
		}
		switch {
		case err != nil:
			return nil, table{}, err
		case p.Value == "":
			return nil, table{}, lockerr.Invalid("parameter %s is empty; is a variable unset?", p.Name)
		case !first:
			return nil, table{}, lockerr.Invalid("parameter %s is repeated; set it once", p.Name)
		}
		delete(conn.RuntimeParams, p.Name)
	}
	setDefaults(conn)
	t, err := parseTable(name, schema)
	return &urlConfig{config, timeout}, t, cmp.Or(err, useTLSFiles(config, u, tls, libpq), usePassword(config, u, passwordFile, libpq))
}

// appendEquivalents appends libpq's form of the parameters of JDBC, Node and asyncpg to
// raw. Of a repeated parameter, pgx uses the last.
func appendEquivalents(raw string, u *storeurl.URL) (string, error) {
	for _, p := range u.Params {
		name, value := "sslmode", p.Value
		switch {
		case turnsSSLOn(p) && requiresTLS(u): // As in JDBC, sslmode says what is verified.
			continue
		case p.Name == "ssl" && value == "true" && u.Has("sslmode"): // As in libpq, the later one counts.
			continue
		case p.Name == "ssl":
			value = sslMode(value)
		case p.Name == "sslmode" && value == "no-verify":
			value = "require"
		case p.Name == "sslmode" && strings.HasPrefix(value, "verify-") && u.Has("ssl"):
			// A later ssl=true would turn verification off.
		case p.Name == "ApplicationName":
			name = "application_name"
		case p.Name == "connectTimeout":
			name = "connect_timeout"
		case isSchemaList(p):
			name = "search_path"
		default:
			continue
		}
		if slices.ContainsFunc(u.Params, func(q storeurl.Param) bool { return q.Name == name && q.Value != value && q != p }) {
			return "", lockerr.Invalid("the URL has both %s and %s; keep the one that the other clients use", p.Name, name)
		}
		raw = strings.TrimSuffix(raw, "&") + "&" + name + "=" + escape(value)
	}
	return raw, nil
}

func isSchemaList(p storeurl.Param) bool {
	return p.Name == "currentSchema" && strings.Contains(p.Value, ",")
}

func setDefaults(c *pgx.ConnConfig) {
	c.RuntimeParams["application_name"] = cmp.Or(c.RuntimeParams["application_name"], "holdfast")
	if hasSeveralHosts(c) && c.ValidateConnect == nil {
		c.ValidateConnect = pgconn.ValidateConnectTargetSessionAttrsReadWrite
	}
}

func hasSeveralHosts(c *pgx.ConnConfig) bool {
	return slices.ContainsFunc(c.Fallbacks, func(f *pgconn.FallbackConfig) bool { return f.Host != c.Host || f.Port != c.Port })
}

// configError returns the reason for which pgx rejected a URL, without the URL or a value.
func configError(err error) error {
	reason := "a setting is invalid"
	if e, ok := errors.AsType[*pgconn.ParseConfigError](err); ok {
		e.ConnString = ""
		reason = strings.TrimPrefix(e.Error(), "cannot parse ``: ")
		reason = reason[:strings.IndexAny(reason+":", `:"`)]
		reason = strings.NewReplacer(" (strconv.ParseInt", "", " (", ": ", ")", "").Replace(strings.TrimSpace(reason))
	}
	return lockerr.Invalid("%s; check the URL's parameters and the PG* variables", reason)
}

// useTLSFiles makes each connection use TLS with the current content of the files.
func useTLSFiles(config *pgxpool.Config, u *storeurl.URL, params urlfile.TLSParams, libpq settings) error {
	if params == (urlfile.TLSParams{}) {
		return libpq.useSSLFiles(config)
	}
	files, err := urlfile.OpenTLS(params)
	if err != nil {
		return err
	}
	for _, p := range u.Params {
		if strings.HasPrefix(p.Name, "ssl") && !agreesWithTLSParams(p, files.Base.InsecureSkipVerify) {
			return lockerr.Invalid("the URL has both ssl and tls_ parameters; use only one kind")
		}
	}
	config.BeforeConnect = func(_ context.Context, c *pgx.ConnConfig) error {
		hosts := slices.CompactFunc(connectAttempts(c), func(a, b *pgconn.FallbackConfig) bool { return a.Host == b.Host && a.Port == b.Port })
		for _, h := range hosts {
			h.TLSConfig = files.Config()
			h.TLSConfig.ServerName = cmp.Or(h.TLSConfig.ServerName, h.Host)
		}
		c.TLSConfig, c.Fallbacks = hosts[0].TLSConfig, hosts[1:]
		return nil
	}
	return nil
}

// agreesWithTLSParams reports whether the tls_ parameters do all that an ssl parameter asks for.
func agreesWithTLSParams(p storeurl.Param, insecure bool) bool {
	if p.Name != "ssl" && p.Name != "sslmode" {
		return false
	}
	switch mode := sslMode(p.Value); {
	case turnsSSLOn(p), mode == "require":
		return true
	case mode == "verify-full":
		return !insecure
	}
	return false
}

// usePassword makes each connection use the password from a file or variable.
func usePassword(config *pgxpool.Config, u *storeurl.URL, file storeurl.Param, libpq settings) (err error) {
	var password *urlfile.Password
	switch inURL := u.Password != "" || u.Has("password"); {
	case inURL && file.Value != "":
		return lockerr.Invalid("the URL has both a password and password_file; remove the password")
	case file.Value != "":
		password, err = urlfile.OpenPassword(file)
	case !inURL:
		password = urlfile.EnvPassword(os.Getenv(passwordEnv))
	}
	if password == nil && err == nil && u.Password == "" && (!u.Has("password") || config.ConnConfig.Password == "") {
		password = libpq.password(config.ConnConfig)
	}
	if password == nil {
		return err
	}
	setTLS := config.BeforeConnect
	config.BeforeConnect = func(ctx context.Context, c *pgx.ConnConfig) error {
		if setTLS != nil {
			if err := setTLS(ctx, c); err != nil {
				return err
			}
		}
		// The pool tries one password, so any others are tested here.
		candidates := password.Candidates()
		for _, c.Password = range candidates[:len(candidates)-1] {
			conn, err := pgconn.ConnectConfig(ctx, &c.Config)
			if err == nil {
				return conn.Close(ctx)
			}
			if !wrongPassword(err) {
				return err
			}
		}
		c.Password = candidates[len(candidates)-1]
		return nil
	}
	config.AfterConnect = func(_ context.Context, c *pgx.Conn) error {
		password.Accepted(c.Config().Password)
		return nil
	}
	return nil
}
