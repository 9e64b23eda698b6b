package zktest

import (
	"bufio"
	"encoding/binary"
	"io"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// Framing splits a client's data into requests. Each begins with its length, whose first byte is 0.
var Framing = servertest.Framing{First: 0, Read: readRequest}

func readRequest(r *bufio.Reader) ([]byte, error) {
	length, err := r.Peek(4)
	if err != nil {
		return nil, err
	}
	request := make([]byte, 4+binary.BigEndian.Uint32(length))
	n, err := io.ReadFull(r, request)
	return request[:n], err
}
