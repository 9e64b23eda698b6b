package mysqlstore

import (
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/internal/urlfile"
)

// The names in this file are in lower case and have no underscores or hyphens.

// harmless parameters concern the application's own queries and pool. Locks behave the
// same with any value.
var harmless = strings.Fields(`
	charset collation encoding characterencoding charactersetresults connectioncollation useunicode
	parsetime loc timezone servertimezone connectiontimezone usetimezone uselegacydatetimecode usejdbccomplianttimezoneshift
	forceconnectiontimezonetosession zerodatetimebehavior tinyint1isbit yearisdatetype nullcatalogmeanscurrent
	interpolateparams multistatements allowmultiqueries clientfoundrows useaffectedrows columnswithalias maxallowedpacket
	rewritebatchedstatements useserverprepstmts cacheprepstmts prepstmtcachesize prepstmtcachesqllimit usecursorfetch
	uselocalsessionstate cacheresultsetmetadata cacheserverconfiguration elidesetautocommits maintaintimestats
	reconnect autoreconnect autoreconnectforpools maxreconnects failoverreadonly rejectreadonly checkconnliveness tcpkeepalive
	compress usecompression autocommit pool poolsize pooltimeout poolrecycle connectionlimit serverversion`)

// equivalents says what replaces a parameter of another client.
var equivalents = map[string]string{
	"ssl": useTLS, "usessl": useTLS, "requiressl": useTLS, "verifyservercertificate": useTLS, "sslaccept": useTLS,
	"ssldisabled": useTLS, "sslverifycert": useTLS, "sslverifyidentity": useTLS,
	"sslca": "tls_ca with tls=true", "serversslcert": "tls_ca with tls=true", "sslcert": "tls_cert with tls=true", "sslkey": "tls_key with tls=true",
	"unixsocket": "socket", "socketpath": "socket",
	"connecttimeout": useTimeout, "sockettimeout": useTimeout, "readtimeout": useTimeout, "writetimeout": useTimeout,
	"prefix": "table",
}

const (
	useTLS     = "tls=true, or tls=required to accept any certificate"
	useTimeout = "one timeout with a unit, as in timeout=5s"
)

// checkForeign handles a parameter that is none of the known ones. Clients disagree on
// whether their switches for TLS verify the server, so only turning it off is accepted.
func checkForeign(p storeurl.Param) error {
	switch name := plainName(p); {
	case slices.Contains(harmless, name), turnsTLSOff(p):
		return nil
	case name == "requiressl" && isFalse(p), name == "verifyservercertificate" && isFalse(p): // as by default
		return nil
	case equivalents[name] != "":
		return lockerr.Invalid("parameter %s belongs to another client; use %s", p.Name, equivalents[name])
	}
	known := []string{"table", "socket", "timeout", "user", "password", "password_file", "tls"}
	return p.Unknown(append(known, slices.Sorted(maps.Keys(new(urlfile.TLSParams).ByName()))...)...)
}

// turnsTLSOff reports whether p is another client's form of tls=false.
func turnsTLSOff(p storeurl.Param) bool {
	switch plainName(p) {
	case "ssl", "usessl":
		return isFalse(p)
	case "ssldisabled":
		disabled, _ := p.Bool()
		return disabled
	}
	return false
}

func isFalse(p storeurl.Param) bool {
	on, err := p.Bool()
	return err == nil && !on
}

func plainName(p storeurl.Param) string {
	return strings.ToLower(strings.NewReplacer("_", "", "-", "").Replace(p.Name))
}
