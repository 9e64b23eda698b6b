package storeurl

import (
	"cmp"
	"net"
	"net/netip"
	"strconv"
	"strings"

	"github.com/holdfast-go/holdfast/internal/lazyregexp"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/usertext"
)

// A Host is one server in a URL.
type Host struct {
	Name string // a host name, or an IP address without brackets
	Port string // "" if the URL gives none
}

// Addr returns the address to dial.
func (h Host) Addr(defaultPort string) string {
	return net.JoinHostPort(h.Name, cmp.Or(h.Port, defaultPort))
}

// String returns the host as it is written in a URL.
func (h Host) String() string {
	return strings.Replace(strings.TrimSuffix(h.Addr(""), ":"), "%", "%25", 1)
}

// ErrNoHost reports a missing host. A default of localhost would not exclude other machines.
var ErrNoHost = lockerr.Invalid("the URL has no host; is a variable unset?")

var hostName = lazyregexp.New(`^[\w.-]+$`)

// ParseHosts parses a comma-separated list of hosts with optional ports.
func ParseHosts(list string) ([]Host, error) {
	var hosts []Host
	for s := range strings.SplitSeq(list, ",") {
		if s = usertext.Clean(s); s == "" && strings.Contains(list, ",") {
			return nil, lockerr.Invalid("the URL has no host on one side of a comma; is a variable unset?")
		}
		h, err := parseHost(s)
		if err != nil {
			return nil, err
		}
		hosts = append(hosts, h)
	}
	return hosts, nil
}

func parseHost(s string) (Host, error) {
	if err := checkLiteral("the host", s); err != nil {
		return Host{}, err
	}
	if strings.ContainsAny(s, " ;") {
		return Host{}, lockerr.Invalid("the host contains a space or semicolon; write only HOST:PORT, and separate hosts with commas")
	}
	h := Host{Name: s}
	if i := strings.LastIndexByte(s, ':'); i > strings.LastIndexByte(s, ']') {
		h = Host{s[:i], s[i+1:]}
		if n, err := strconv.ParseUint(h.Port, 10, 16); err != nil || n == 0 {
			return Host{}, lockerr.Invalid("the URL has a port that is not a number from 1 to 65535; use the form USER:PASSWORD@HOST:PORT")
		}
	}
	switch inner, bracket := strings.CutPrefix(h.Name, "["); {
	case bracket:
		inner, closed := strings.CutSuffix(inner, "]")
		h.Name = strings.Replace(inner, "%25", "%", 1) // a zone, as in fe80::1%eth0
		if ip, err := netip.ParseAddr(h.Name); err != nil || !closed || !ip.Is6() {
			return Host{}, lockerr.Invalid("the URL has an invalid IPv6 address; use the form [::1]")
		}
	case h.Name == "":
		return Host{}, ErrNoHost
	case strings.Contains(h.Name, ":"):
		return Host{}, lockerr.Invalid("the host has several colons; put an IPv6 address in brackets")
	case !hostName().MatchString(h.Name):
		return Host{}, lockerr.Invalid("the host has an invalid character; use an ASCII host name or IP address")
	}
	return h, nil
}
