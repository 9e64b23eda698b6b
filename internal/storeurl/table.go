package storeurl

import "slices"

// Info is what this package and the command must know about one of this module's stores.
// The zero Info describes any other store.
type Info struct {
	Package string // the package that registers the schemes

	schemes []string
	form    string // of its URL, for errors; "" for SCHEME://USER:PASSWORD@HOST:PORT
	// aliases maps other clients' schemes to ours. They are not registered, so a program
	// remains free to register them for its own store.
	aliases map[string]string
	// publicParams are the parameters whose values messages may show. A name that one store
	// lists is shown for all, so it must not be a secret in any of them.
	publicParams []string
	// ownParams are public only in this store's URLs. Their names are common in the values
	// and passwords of other stores, as in application_name=api,region=eu.
	ownParams []string
	jdbc      bool // the URL may have the prefix jdbc: or r2dbc:
	plainUser bool // neither a user without a password nor the path can be a password

	InProcess     bool   // the locks do not exclude other processes
	Embedded      bool   // SQLite: the locks are in a local directory, which the URL's path names
	Quorum        bool   // the hosts are independent servers, which keep no queue
	PartialList   bool   // a listing misses recent holds and those of other libraries
	NamesResource bool   // jobs use such a URL as a lock name, for the database or service that they change
	OrdinaryName  bool   // such a lock name is so usual that it needs neither "--" after it nor a warning
	SessionParam  string // the parameter that sets how long a dead client's locks last, if the TTL does not
}

// table has one row for each store.
var table = []*Info{
	{
		Package:   "memstore",
		schemes:   []string{"memory"},
		plainUser: true,
		InProcess: true,
	},
	{
		Package:      "sqlitestore",
		schemes:      []string{"sqlite"},
		form:         "sqlite:/DIRECTORY",
		publicParams: []string{"system"},
		plainUser:    true,
		Embedded:     true,
	},
	{
		Package: "redisstore",
		schemes: []string{"redis", "redis+cluster", "redis+sentinel", "redis+unix", "rediss", "rediss+cluster", "rediss+sentinel"},
		aliases: map[string]string{
			"unix": "redis+unix", "valkey+unix": "redis+unix",
			"valkey": "redis", "valkey+cluster": "redis+cluster", "valkey+sentinel": "redis+sentinel",
			"valkeys": "rediss", "valkeys+cluster": "rediss+cluster", "valkeys+sentinel": "rediss+sentinel",
		},
		publicParams: []string{
			"addr", "db", "layout", "master_name", "peers", "prefix", "publish", "replicas", "replicas_timeout",
			"sentinel_password_file", "sentinel_user", "skip_verify", "token_ttl", "tokens",
		},
		PartialList: true,
	},
	{
		Package:      "redisstore",
		schemes:      []string{"redlock", "redlocks"},
		publicParams: []string{"max_ttl", "quarantine"},
		Quorum:       true,
		PartialList:  true,
	},
	{
		Package: "postgresstore",
		schemes: []string{"postgres", "postgresql"},
		form:    "postgres://USER:PASSWORD@HOST:PORT/DATABASE",
		aliases: map[string]string{"pgsql": "postgres", "pgx": "postgres", "pgx5": "postgres", "postgis": "postgres"},
		publicParams: []string{
			"currentSchema", "dbname", "host", "passfile", "port", "schema", "search_path", "service", "sslkey", "sslmode", "table",
		},
		jdbc:          true,
		plainUser:     true,
		NamesResource: true,
	},
	{
		Package:       "mysqlstore",
		schemes:       []string{"mysql"},
		form:          "mysql://USER:PASSWORD@HOST:PORT/DATABASE",
		aliases:       map[string]string{"mariadb": "mysql", "mysql2": "mysql", "trilogy": "mysql"},
		publicParams:  []string{"allowCleartextPasswords", "allowNativePasswords", "socket", "ssl-key", "ssl-mode", "table"},
		jdbc:          true,
		plainUser:     true,
		NamesResource: true,
	},
	{
		Package:       "zkstore",
		schemes:       []string{"zk", "zookeeper"},
		form:          "zookeeper://HOST:PORT,HOST:PORT/PATH",
		publicParams:  []string{"session_timeout"},
		plainUser:     true,
		NamesResource: true,
		SessionParam:  "session_timeout",
	},
	{
		Package:       "etcdstore",
		schemes:       []string{"etcd"},
		form:          "etcd://HOST:PORT,HOST:PORT/PATH",
		publicParams:  []string{"prefix"},
		plainUser:     true,
		NamesResource: true,
	},
	{
		Package:       "k8sstore",
		schemes:       []string{"k8s", "kubernetes"},
		form:          "kubernetes://NAMESPACE",
		ownParams:     []string{"context", "expiry", "kubeconfig", "server"},
		NamesResource: true,
		OrdinaryName:  true,
	},
	{
		Package:       "s3store",
		schemes:       []string{"s3"},
		form:          "s3://BUCKET/PREFIX",
		ownParams:     []string{"acl", "endpoint", "expiry", "path_style", "profile", "region", "request_payer", "sse", "sse_kms_key_id", "storage_class", "tagging"},
		NamesResource: true,
		OrdinaryName:  true,
	},
	{
		Package:       "mongostore",
		schemes:       []string{"mongodb", "mongodb+srv"},
		form:          "mongodb://USER:PASSWORD@HOST:PORT/DATABASE",
		ownParams:     []string{"authSource", "collection", "directConnection", "replicaSet"},
		plainUser:     true,
		NamesResource: true,
		OrdinaryName:  true,
	},
}

// connectionParams are the public parameters that the stores with servers share.
var connectionParams = []string{EpochParam, "password_file", "timeout", "tls", "tls_ca", "tls_cert", "tls_insecure", "tls_key", "tls_server_name", TTLParam}

// PostgreSQL, MySQL, Kubernetes and S3 are the rows of the stores that an administrator can prepare.
var PostgreSQL, MySQL, Kubernetes, S3 = row("postgres"), row("mysql"), row("kubernetes"), row("s3")

// Lookup returns the row for the scheme of a URL. The caller must not change it.
func Lookup(raw string) *Info { return row(Scheme(raw)) }

// row returns the row for a registered scheme, or the zero Info.
func row(scheme string) *Info {
	for _, info := range table {
		if slices.Contains(info.schemes, scheme) {
			return info
		}
	}
	return new(Info)
}
