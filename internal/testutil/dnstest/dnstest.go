// Package dnstest gives tests host names with several addresses. Importing it replaces the
// name servers of net.DefaultResolver with one in the process, so no query leaves it.
package dnstest

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"net/netip"
	"strings"
	"sync"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

var (
	records sync.Map // from a name with a final dot to a []netip.Addr
	silent  sync.Map // from the first label of a name to a channel that ends its silence
)

// Silent returns a new name whose queries get no reply until the test ends. Go's lookups
// outlast their callers, and would otherwise outlast the test too.
func Silent(tb testing.TB) string {
	label := strings.ToLower(rand.Text())
	silent.Store(label, tb.Context().Done())
	return label + ".test"
}

func init() {
	net.DefaultResolver.PreferGo = true
	net.DefaultResolver.Dial = func(context.Context, string, string) (net.Conn, error) {
		client, server := net.Pipe()
		go serve(server)
		return client, nil
	}
}

// Host returns a new HOST:PORT with an address for each target, in that order, and the links
// from these addresses to the targets. The certificates of servertest are valid for the name,
// but not for the addresses.
func Host(tb testing.TB, targets ...string) (string, []*servertest.Link) {
	tb.Helper()
	host := strings.ToLower(rand.Text()) + ".holdfast.test:" + servertest.Port(servertest.Addr(tb))
	var links []*servertest.Link
	for i, target := range targets {
		links = append(links, servertest.NewLinkAt(tb, fmt.Sprintf("127.0.0.%d:%s", i+2, servertest.Port(host)), target))
	}
	Set(host, links...)
	return host, links
}

// Set replaces the addresses of a host with those of some of its links.
func Set(host string, links ...*servertest.Link) {
	var ips []netip.Addr
	for _, l := range links {
		ips = append(ips, netip.MustParseAddrPort(l.Addr()).Addr())
	}
	name, _, _ := strings.Cut(host, ":")
	records.Store(name+".", ips)
}

// serve answers one query, framed as for TCP.
func serve(conn net.Conn) {
	defer conn.Close()
	var length uint16
	_ = binary.Read(conn, binary.BigEndian, &length)
	query := make([]byte, length)
	if _, err := io.ReadFull(conn, query); err != nil || length == 0 {
		return
	}
	name, end := "", 12 // after the header
	for ; query[end] != 0; end += 1 + int(query[end]) {
		name += string(query[end+1:][:query[end]]) + "."
	}
	label, _, _ := strings.Cut(name, ".")
	if done, ok := silent.Load(label); ok {
		<-done.(<-chan struct{})
	}
	reply := query[:end+5]          // the header and the question
	reply[2], reply[3] = 0x85, 0x80 // an authoritative answer
	clear(reply[6:12])              // no records so far
	if ips, ok := records.Load(name); !ok {
		reply[3] |= 3 // no such name
	} else if query[end+2] == 1 { // type A
		for _, ip := range ips.([]netip.Addr) {
			reply[7]++
			reply = append(append(reply, 0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4), ip.AsSlice()...)
		}
	}
	_, _ = conn.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(reply))), reply...))
}
