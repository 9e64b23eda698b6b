//go:build linux || darwin || freebsd

package urls

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

func TestStrayCharacters(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	t.Setenv("HOME", t.TempDir())
	sameLocks(t, "sqlite:"+dir, "sqlite:"+dir+"\r", "sqlite:"+dir+" ", "\ufeffSQLite:"+dir+"\u00a0\n")
	sameLocks(t, "sqlite:", "sqlite:\r")
	sameLocks(t, "memory:a", " MEMORY:a ")
	for _, start := range []string{"sqlite:", "memory:", "redis://h?prefix="} {
		rejected(t, "white space", start+" a", start+"\u200ba")
		rejected(t, "control character", start+"a\r/b")
		rejected(t, "quotes", start+`"a"`, start+"'a'/b", start+"“a”", start+`a"`)
		rejected(t, "variable", start+"$HOME/l", start+"${env}", start+"a-$user", start+"$(pwd)", start+"{{ dir }}", start+"%TEMP%")
		rejected(t, "#", start+"a # comment")
	}
	rejected(t, "white space", "sqlite:/a ?system=true", "redis://h?prefix=a &db=1")
	rejected(t, ":memory:", "sqlite::memory:", "sqlite:///:memory:", "sqlite:file::memory:?cache=shared")
	rejected(t, "scheme", "sqlite:file:/a", "sqlite:sqlite:/a", "sqlite:redis://:s3cr3t@h")
	rejected(t, "~ is not expanded", "sqlite:~/a", "sqlite:~ann/a")
	rejected(t, "put ? before", "sqlite:/a&system=true", "sqlite:system=true")
	rejected(t, "separate parameters with &", "redis://h?prefix=a?db=1", "redis://h?client_name=a,prefix=b")
	rejected(t, "plain &", "redis://h?db=1&amp;prefix=a", `redis://h?prefix=a\u0026db=1`, `redis://h?prefix=a\&db=1`)
	rejected(t, "repeated", "redis://h?prefix=a&prefix=b", "redis://h?db=1&db=2")
	rejected(t, "different databases", "redis://h/0?db=1", "redis+sentinel://h/m/1?db=2")
	rejected(t, "is empty", "redis://h?db=", "redis://h?master_name=")
	rejected(t, "did you mean prefix?", "redis://h?perfix=a", "redis://h?Prefix=a")
}

func TestUnusualDirectoriesRemainReachable(t *testing.T) {
	parent := t.TempDir()
	for path, dir := range map[string]string{
		"a%0D": "a\r", "%20a%20": " a ", "%22a%22": `"a"`, "%24HOME": "$HOME", "./:memory:": ":memory:", "./~a": "~a",
		"o'brien": "o'brien", "a b": "a b", "a@b": "a@b", "R&D": "R&D", "a$b": "a$b", "caf%C3%A9": "café", "a=b,c=d": "a=b,c=d",
	} {
		open(t, "sqlite:"+parent+"/"+path)
		_, err := os.Stat(filepath.Join(parent, dir, "locks.db"))
		must(t, err)
	}
}

func TestAdviceKeepsARelativePath(t *testing.T) {
	rejected(t, "remove the //", "sqlite://./l", "sqlite://l", "sqlite://")
	rejected(t, "a single /", "sqlite://var/locks")
}

func TestConnectionStrings(t *testing.T) {
	rejected(t, "://USER:PASSWORD@HOST:PORT",
		"redis://h:6379,password=s3cr3t,ssl=False", "rediss://h:6380,password=s3cr3t,ssl=True",
		"redis://h:6379/0,password=s3cr3t",
		"redis://h:6379,password=a@s3cr3t", "redis://h;Password=s3cr3t:a@s3cr3t", "unix:///a,password=s3cr3t",
		"redis://h:1 -a a@s3cr3t")
	rejected(t, "",
		"s3cr3t", "s3cr3t:s3cr3t@h", "redis::s3cr3t@h", "redis://h/s3cr3t", "redis://h?s3cr3t", "redis://h?password_file=s3cr3t",
		"rediss://h?tls_ca=s3cr3t/s3cr3t", "sqlite:/a;Password=s3cr3t", "sqlite://a:s3cr3t@h/a", "redis://h?prefix={s3cr3t")
	rejected(t, "parameter number 2 is unknown", "redis://h?password=a&rest=b")
}

func TestWhiteSpaceAndCase(t *testing.T) {
	addr := redistest.Shared(t).Addr()
	url := "redis://" + addr
	sameLocks(t, url, url+"\r", url+" ", url+"\n", " "+url, "REDIS://"+addr)
	sameLocks(t, url+"?prefix=a", url+"?prefix=a \r\n")
	_, hosts := startQuorum(t, redistest.Spec{})
	url = "redlock://" + hosts + "?quarantine=off"
	sameLocks(t, url, strings.ReplaceAll(url, ",", ", "))
	rejected(t, "quotes; remove them", `"redis://:s3cr3t@h"`, "'sqlite:'", `redis://"h"`)
	rejected(t, "variable", "$REDIS_URL", "redis://${HOST}:6379", "redis://h:$PORT", "redis://h/$DB")
}

func TestDurationParameters(t *testing.T) {
	open(t, redistest.Shared(t).URL()+"?token_ttl=7d&timeout=1min")
	rejected(t, "missing unit", "redis://h?timeout=5", "redlock://a,b,c?max_ttl=60")
	rejected(t, "minutes or months", "redis://h?token_ttl=1M")
}

func TestApplicationURLs(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{Unix: true, ACL: []string{"app on >p@w ~* &* +@all -client"}})
	url := "redis://" + s.Addr()
	sameLocks(t, url+"/1", "valkey://"+s.Addr()+"/1", "unix://"+s.Socket()+"?db=1", url+"?db=1", url+"/1/?db=1&ssl=false",
		url+"/1?dial_timeout=60&protocol=3&max_retries=5&pool_size=1&read_timeout=-1&client_name=billing",
		url+"/1?username=app&password=p%40w&client_name=denied")
	if list := s.Do("CLIENT", "LIST").(string); !strings.Contains(list, "name=billing") || !strings.Contains(list, "user=app") {
		t.Errorf("client_name or username had no effect:\n%s", list)
	}
	nodes := redistest.SharedCluster(t).Addrs()
	sameLocks(t, "redis+cluster://"+nodes[0], "valkey+cluster://"+nodes[1]+"/0", "redis://"+nodes[0]+"?read_only=true&addr="+nodes[1]+"&addr="+nodes[2])
	g := redistest.SharedGroup(t)
	sameLocks(t, g.URL()+"/1", strings.Replace(g.URL(), "redis", "valkey", 1)+"?db=1",
		"redis://:needless@"+g.Sentinels[0].Addr()+"/1?replica_only=true&master_name=mymaster&addr="+g.Sentinels[1].Addr())
	s = redistest.Start(t, redistest.Spec{TLS: true})
	open(t, "valkeys://"+s.Addr()+"?ssl=true&skip_verify=true&tls_cert="+s.CertFile()+"&tls_key="+s.KeyFile())

	for _, trust := range []string{"ssl_cert_reqs=none", "ssl_cert_reqs=CERT_NONE", "ssl_cert_reqs=required&ssl_ca_certs=" + s.CAFile()} {
		open(t, "rediss://"+s.Addr()+"?ssl_certfile="+s.CertFile()+"&ssl_keyfile="+s.KeyFile()+"&"+trust)
	}
	if _, err := holdfast.Open(t.Context(), "rediss://"+s.Addr()+"?ssl_cert_reqs=optional&ssl_check_hostname=false&ssl_certfile="+s.CertFile()+"&ssl_keyfile="+s.KeyFile(), nil); err == nil {
		t.Error("an unknown authority was trusted")
	}
	rejected(t, "tls_insecure=true", "rediss://h?rejectUnauthorized=false")
	rejected(t, "separate parameters", "redis://h?family=0,db=2")
	rejected(t, "use rediss://", "redis://h?ssl=true", "redis://h?skip_verify=true", "redis://h?ssl_cert_reqs=none")
	rejected(t, "mean the same", "rediss://h?tls_insecure=false&skip_verify=true")
	rejected(t, "use prefix", "redis://h?keyPrefix=a")
	rejected(t, "compress is unknown; use the form", "redis://h?compress=True")
	rejected(t, "redis://", "127.0.0.1:6379/0", "[::1]:6379", "cache.example:6379", "localhost", "redis:6379")
	rejected(t, "inner schemes", "redlock://redis://a:1,redis://b:1,redis://c:1", "redis://a:1,redis://b:1")
	rejected(t, "for all hosts", "redlock://:s3cr3t@a,:s3cr3t@b,:s3cr3t@c")
}

func TestClusterDatabases(t *testing.T) {
	rejected(t, "Holdfast does not support databases", "valkey+cluster://h/1", "redis+cluster://h?db=1", "redis://a/1?addr=b:1")
}
