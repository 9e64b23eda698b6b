package conn

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/binary"
	"io"
	"net"

	"github.com/holdfast-go/holdfast/internal/urlfile"
	"github.com/holdfast-go/holdfast/store/internal/hosts"
)

// A dialer replaces the driver's, which reads TLS files only once, and stays with a silent
// address of a name.
type dialer struct{ tls *urlfile.TLS }

func (d dialer) DialContext(ctx context.Context, _, host string) (net.Conn, error) {
	servers, err := hosts.Lookup(ctx, host)
	if err != nil {
		return nil, err
	}
	dial := func(ctx context.Context, addr string) (net.Conn, error) {
		if d.tls == nil {
			return new(net.Dialer).DialContext(ctx, "tcp", addr)
		}
		config := d.tls.Config()
		config.ServerName = cmp.Or(config.ServerName, servers[0].Name())
		return (&tls.Dialer{Config: config}).DialContext(ctx, "tcp", addr)
	}
	if len(servers) == 1 {
		return dial(ctx, servers[0].Addr)
	}
	return hosts.Race(ctx, servers, dial, func(ctx context.Context, c net.Conn) (net.Conn, error) {
		stop := context.AfterFunc(ctx, func() { c.Close() })
		if err := ping(c); !stop() || err != nil {
			return nil, cmp.Or(ctx.Err(), err)
		}
		return c, nil
	})
}

// ping sends {ping: 1, $db: "admin"}, and accepts any reply.
func ping(c net.Conn) error {
	const message = "\x33\x00\x00\x00" + "\x00\x00\x00\x00\x00\x00\x00\x00" + "\xdd\x07\x00\x00" + // length, IDs, OP_MSG
		"\x00\x00\x00\x00\x00" + // flags, kind of section
		"\x1e\x00\x00\x00" + "\x10ping\x00\x01\x00\x00\x00" + "\x02$db\x00\x06\x00\x00\x00admin\x00" + "\x00"
	if _, err := io.WriteString(c, message); err != nil {
		return err
	}
	var length uint32
	if err := binary.Read(c, binary.LittleEndian, &length); err != nil {
		return err
	}
	_, err := io.CopyN(io.Discard, c, int64(length)-4)
	return err
}
