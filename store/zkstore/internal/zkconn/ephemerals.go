package zkconn

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
)

// The client library lacks the request getEphemerals. It is therefore written to the socket
// directly, and its reply is taken out of the data that the library reads.
const (
	opGetEphemerals = 103
	ephemeralsXid   = -103 // the library's own requests are not negative, and the protocol reserves -1 to -8

	// maxEphemeralsReply is far above the paths that a server can delete at a session's end.
	maxEphemeralsReply = 16 * MaxRequest

	codeUnimplemented = -6
)

var errMalformedList = errors.New("the list of the session's nodes is malformed")

// Ephemerals returns the paths of the session's nodes. The error matches errors.ErrUnsupported if
// the server lacks the request. Calls must not overlap.
func (c *Conn) Ephemerals() ([]string, error) {
	request := struct {
		Length, Xid, Op, PrefixLength int32
		Prefix                        byte
	}{Xid: ephemeralsXid, Op: opGetEphemerals, PrefixLength: 1, Prefix: '/'}
	request.Length = int32(binary.Size(request) - 4)
	// This is a single write, like each request of the library, so the two do not mix.
	if err := binary.Write(c.raw, binary.BigEndian, request); err != nil {
		c.Fail(fmt.Errorf("connection lost: %w", err))
	}
	select {
	case reply := <-c.ephemerals:
		return parseEphemerals(reply)
	case <-c.ctx.Done():
	}
	select {
	case reply := <-c.ephemerals: // A server closes the connection after it has refused a request.
		return parseEphemerals(reply)
	default:
		return nil, context.Cause(c.ctx)
	}
}

// parseEphemerals decodes a reply without its length.
func parseEphemerals(reply []byte) ([]string, error) {
	var header struct {
		Xid  int32
		Zxid int64
		Code int32
	}
	n, err := binary.Decode(reply, binary.BigEndian, &header)
	switch {
	case err != nil:
		return nil, errMalformedList
	case header.Code == codeUnimplemented:
		return nil, errors.ErrUnsupported
	case header.Code != 0:
		return nil, fmt.Errorf("the server did not list the session's nodes: error %d", header.Code)
	case len(reply) < n+4:
		return nil, errMalformedList
	}
	var paths []string
	for rest := reply[n+4:]; len(rest) > 0; { // after their number
		if len(rest) < 4 || int64(binary.BigEndian.Uint32(rest)) > int64(len(rest)-4) {
			return nil, errMalformedList
		}
		end := 4 + binary.BigEndian.Uint32(rest)
		paths, rest = append(paths, string(rest[4:end])), rest[end:]
	}
	return paths, nil
}

// A replyFilter passes on the server's packets, except the replies to getEphemerals.
type replyFilter struct {
	source     *bufio.Reader
	ephemerals chan<- []byte
	left       int64 // of the packet that is being passed on
}

func (f *replyFilter) Read(p []byte) (int, error) {
	for f.left == 0 {
		start, err := f.source.Peek(8)
		if err != nil {
			return 0, err
		}
		size, xid := 4+int64(binary.BigEndian.Uint32(start)), int32(binary.BigEndian.Uint32(start[4:]))
		if xid != ephemeralsXid || size > maxEphemeralsReply {
			f.left = size
		} else if err := f.divert(size); err != nil {
			return 0, err
		}
	}
	n, err := f.source.Read(p[:min(int64(len(p)), f.left)])
	f.left -= int64(n)
	return n, err
}

func (f *replyFilter) divert(size int64) error {
	packet := make([]byte, size)
	if _, err := io.ReadFull(f.source, packet); err != nil {
		return err
	}
	select {
	case f.ephemerals <- packet[4:]:
	default: // nobody has asked for it
	}
	return nil
}
