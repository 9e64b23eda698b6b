package postgresstore

import (
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

func saveFile(t *testing.T, content string) string {
	path := filepath.Join(t.TempDir(), "a+b")
	check(t, os.WriteFile(path, []byte(content), 0o600))
	return path
}

func readFile(t *testing.T, path string) string {
	b, err := os.ReadFile(path)
	check(t, err)
	return string(b)
}

func login(t *testing.T, url string) error {
	c, err := Open(t.Context(), url, &holdfast.Options{Timeout: testutil.Timeout})
	if err != nil {
		return err
	}
	return c.Close(t.Context())
}

func TestLibpqInput(t *testing.T) {
	const password = secret + "é"
	server := pgtest.Start(t, pgtest.Options{ClientCert: true, Password: password})
	role := newPlace(t, server).role
	ca, cert, key := readFile(t, server.CAFile()), readFile(t, server.CertFile()), readFile(t, server.KeyFile())
	bare := "postgres://" + role + "@" + server.Addr() + "/postgres?"
	pair := "&sslcert=" + server.CertFile() + "&sslkey=" + server.KeyFile()
	home := t.TempDir()
	t.Setenv("HOME", home)

	t.Run("files as editors save them", func(t *testing.T) {
		for form := range testutil.SavedForms("") {
			save := func(text string) string { return saveFile(t, testutil.SavedForms(text)[form]) }
			t.Setenv("PGSERVICE", "app")
			t.Setenv("PGSERVICEFILE", save("[app]\nhost=127.0.0.1\nport="+servertest.Port(server.Addr())+"\nsslmode=verify-full\nsslrootcert="+save(ca)+"\n"))
			t.Setenv("PGPASSFILE", save("*:*:*:"+role+":"+password+"\n*:*:*:*:wrong\n"))
			t.Setenv("PGSSLKEY", save(key))
			if err := login(t, "postgres://"+role+"@/postgres?sslcert="+save(cert)); err != nil {
				t.Errorf("%s: %v", form, err)
			}
		}
	})
	t.Run("files in other encodings", func(t *testing.T) {
		const cause = "is not UTF-8 text; save the file as UTF-8"
		line := "*:*:*:" + role + ":" + password + "\n"
		for _, content := range testutil.OtherEncodings(line) {
			t.Setenv("PGPASSFILE", saveFile(t, content))
			wantError(t, login(t, bare+pair[1:]), holdfast.ErrRefused, cause)
		}
		for _, content := range testutil.OtherEncodings("[app]\npassword=" + password + "\n") {
			t.Setenv("PGSERVICEFILE", saveFile(t, content))
			wantError(t, login(t, bare+"service=app"+pair), holdfast.ErrInvalid, cause)
		}
		t.Setenv("PGPASSFILE", saveFile(t, "other:*:*:*:caf\xe9\n"+line))
		t.Setenv("PGSERVICEFILE", saveFile(t, "# caf\xe9\n[app]\n"))
		check(t, login(t, bare+"service=app"+pair))
	})
	t.Run("variables as files set them", func(t *testing.T) {
		for _, form := range []string{`"%s"`, "'%s'", "%s\r"} {
			for name, value := range map[string]string{
				"PGHOST": "127.0.0.1", "PGPORT": servertest.Port(server.Addr()), "PGUSER": role, "PGPASSWORD": password, "PGDATABASE": "postgres",
				"PGSSLMODE": "verify-ca", "PGSSLROOTCERT": server.CAFile(), "PGSSLCERT": server.CertFile(), "PGSSLKEY": server.KeyFile(),
			} {
				t.Setenv(name, fmt.Sprintf(form, value))
			}
			check(t, login(t, "postgres://"))
		}
	})
	t.Run("no password", func(t *testing.T) {
		const where = "no password was found in the URL, HOLDFAST_POSTGRES_PASSWORD, PGPASSWORD or "
		wantError(t, login(t, bare+pair[1:]), holdfast.ErrRefused, where+fmt.Sprintf("passfile %q (no such file", home+"/.pgpass"))
		t.Setenv("PGPASSFILE", saveFile(t, "other:*:*:*:"+secret))
		wantError(t, login(t, bare+pair[1:]), holdfast.ErrRefused, "no line for this host")
		if err := login(t, bare+"password=wrong"+pair); err == nil || strings.Contains(err.Error(), where) {
			t.Errorf("with a wrong password: %v", err)
		}
	})
	t.Setenv("PGPASSWORD", password)
	t.Run("verification", func(t *testing.T) {
		other := servertest.NewCertificates(t, t.TempDir()).CAFile()
		for _, mode := range []string{"ssl=true", "sslmode=require", "sslmode=verify-ca", "sslmode=verify-full"} {
			check(t, login(t, bare+mode+pair+"&sslrootcert="+server.CAFile()))
			wantError(t, login(t, bare+mode+pair+"&sslrootcert="+other), holdfast.ErrRefused, "unknown authority")
		}
		check(t, login(t, bare+"sslmode=prefer"+pair+"&sslrootcert="+other))
		wantError(t, login(t, bare+"sslmode=require&sslrootcert=system"+pair), holdfast.ErrRefused, "certificate")
		wantError(t, login(t, bare+"sslmode=require&sslcertmode=disable"+pair), holdfast.ErrRefused, "client certificate")
	})
	t.Run("default files", func(t *testing.T) {
		t.Setenv("HOME", t.TempDir())
		dir := filepath.Join(os.Getenv("HOME"), ".postgresql")
		check(t, os.Mkdir(dir, 0o700))
		for name, text := range map[string]string{"root.crt": ca, "postgresql.crt": cert, "postgresql.key": key} {
			servertest.WriteFile(t, dir, name, "\ufeff"+text)
		}
		check(t, login(t, bare+"sslmode=verify-full"))
	})
	t.Run("encrypted key", func(t *testing.T) {
		block, _ := pem.Decode([]byte(key))
		//lint:ignore SA1019 This is the only encryption that sslpassword opens.
		block, err := x509.EncryptPEMBlock(rand.Reader, block.Type, block.Bytes, []byte("a+b"), x509.PEMCipherAES128)
		check(t, err)
		url := bare + "sslcert=" + server.CertFile() + "&sslkey=" + saveFile(t, string(pem.EncodeToMemory(block)))
		check(t, login(t, url+"&sslpassword=a+b"))
		wantError(t, login(t, url+"&sslpassword="+secret), holdfast.ErrInvalid, "sslpassword")
	})
}

func TestURLOverridesServiceOverridesVariables(t *testing.T) {
	t.Setenv("PGSERVICEFILE", saveFile(t, "[app]\nhost=/service\nport='2'\nuser=service\npassword=a+ b@\ndbname=service\n[empty]\n"))
	for name, value := range map[string]string{"PGHOST": "/env", "PGPORT": "1", "PGUSER": "env", "PGPASSWORD": "env", "PGDATABASE": "env", "PGSERVICE": "empty"} {
		t.Setenv(name, value)
	}
	for rest, want := range map[string]string{
		"":                                      "env:env /env:1 env",
		"?service=app":                          "service:a+ b@ /service:2 service",
		"u:p@[::1]/d?service=app":               "u:p ::1:2 d",
		"u@:3/?service=app":                     "u:a+ b@ /service:3 service",
		"%2Fsock?service=app&user=u&database=d": "u:a+ b@ /sock:2 d",
		"a,b?service=app":                       "service:a+ b@ a:5432 service",
		"a:3?service=app&password=p&dbname=d&":  "service:p a:3 d",
	} {
		config, _, err := parseURL("postgres://" + rest)
		check(t, err)
		if c := config.ConnConfig; fmt.Sprintf("%s:%s %s:%d %s", c.User, c.Password, c.Host, c.Port, c.Database) != want {
			t.Errorf("%s means %s:%s %s:%d %s, want %s", rest, c.User, c.Password, c.Host, c.Port, c.Database, want)
		}
	}
}

func TestUnusableFilesAreNamed(t *testing.T) {
	large, junk := saveFile(t, strings.Repeat("x", 5<<20)), saveFile(t, secret)
	for query, want := range map[string]string{
		"sslrootcert=" + large:                          "larger than 4 MiB",
		"sslrootcert=" + junk:                           fmt.Sprintf("sslrootcert %q contains no PEM", junk),
		"sslcert=" + junk:                               "sslcert and sslkey must be set together",
		"service=a&servicefile=" + large:                "larger than 4 MiB",
		"service=a&servicefile=" + junk:                 fmt.Sprintf("servicefile %q: line 1 is not in a section", junk),
		"service=a&servicefile=" + junk + "x":           "no such file",
		"service=a&servicefile=" + saveFile(t, "[b]\n"): "has no section for the service",
	} {
		_, err := Schema("postgres://u@127.0.0.1:1/d?" + query)
		wantError(t, err, holdfast.ErrInvalid, want)
	}
}

// inEachSource runs f with a setting in the URL, in its variable if it has one, and in a service file.
// Name is what an error should call it.
func inEachSource(t *testing.T, setting, variable string, f func(t *testing.T, query, name string)) {
	keyword, value, _ := strings.Cut(setting, "=")
	t.Run(setting+" in the URL", func(t *testing.T) { f(t, "&"+setting, keyword) })
	t.Run(setting+" in a service", func(t *testing.T) {
		t.Setenv("PGSERVICEFILE", saveFile(t, "[app]\n"+setting+"\n"))
		f(t, "&service=app", keyword+" in PGSERVICEFILE")
	})
	if variable != "" {
		t.Run(variable+"="+value, func(t *testing.T) {
			t.Setenv(variable, value)
			f(t, "", variable)
		})
	}
}

func TestUnsupportedSettingIsRefusedInEachSource(t *testing.T) {
	url := shared(t).url()
	for setting, variable := range map[string]string{
		"hostaddr=127.0.0.2": "PGHOSTADDR", "requiressl=1": "PGREQUIRESSL", "gssencmode=require": "PGGSSENCMODE",
		"requirepeer=postgres": "PGREQUIREPEER", "sslcrl=/crl": "PGSSLCRL", "sslcrldir=/crls": "PGSSLCRLDIR",
		"ssl_min_protocol_version=TLSv1.3": "PGSSLMINPROTOCOLVERSION", "ssl_max_protocol_version=TLSv1.2": "PGSSLMAXPROTOCOLVERSION",
	} {
		inEachSource(t, setting, variable, func(t *testing.T, query, name string) {
			wantError(t, login(t, url+query), holdfast.ErrInvalid, name)
			keyword, _, _ := strings.Cut(setting, "=")
			if name != keyword { // The URL overrides the other sources.
				check(t, login(t, url+query+"&"+keyword+"="))
			}
		})
	}
}

func TestHarmlessSettingWorksInEachSource(t *testing.T) {
	url := shared(t).url()
	for setting, variable := range map[string]string{
		"requiressl=0": "PGREQUIRESSL", "gssencmode=disable": "PGGSSENCMODE", "gssdelegation=0": "PGGSSDELEGATION", "keepalives=1": "",
		"ssl_min_protocol_version=TLSv1.2": "PGSSLMINPROTOCOLVERSION", "ssl_max_protocol_version=TLSv1.3": "PGSSLMAXPROTOCOLVERSION",
		"load_balance_hosts=disable": "PGLOADBALANCEHOSTS", "tcp_user_timeout=1000": "",
	} {
		inEachSource(t, setting, variable, func(t *testing.T, query, _ string) { check(t, login(t, url+query)) })
	}
}
