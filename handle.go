package holdfast

import (
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/usertext"
)

// A Handle stands for a lock that was detached with [Lease.Detach]. It is one word of ASCII,
// so it can be passed in an argument, a file or an environment variable. Anyone who has it and
// can reach the store can release the lock, so keep it out of logs. It does not name the store.
type Handle string

// Name returns the lock's name, or "" if h is malformed.
func (h Handle) Name() string {
	d, _ := h.parse()
	return d.hold.Name
}

// Token returns the lock's fencing token, or 0 if h is malformed.
func (h Handle) Token() int64 {
	d, _ := h.parse()
	return d.token
}

// detached is the content of a handle.
type detached struct {
	hold  driver.Hold
	token int64 // the lease's token; the hold's is the last of its block
}

// A handle is handlePrefix and then, in URL-safe base64, the fields of handleFormat, the lock's
// name and a CRC-32. The checksum tells a damaged handle from a stale one.
const (
	handlePrefix   = "hf1_"
	handleFormat   = "%d %d %d %s\n" // the lease's token, the hold's token, the TTL in nanoseconds, the owner ID
	maxHandleBytes = 2 * driver.MaxNameBytes
)

var errBadHandle = lockerr.Invalid("the handle is malformed or incomplete; pass exactly what Detach or `holdfast acquire` returned")

func newHandle(h driver.Hold, token int64) Handle {
	b := append(fmt.Appendf(nil, handleFormat, token, h.Token, int64(h.TTL), h.Owner), h.Name...)
	b = binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(b))
	return Handle(handlePrefix + base64.RawURLEncoding.EncodeToString(b))
}

func (h Handle) parse() (detached, error) {
	text, ok := strings.CutPrefix(usertext.Value(string(h)), handlePrefix)
	if !ok || len(text) > maxHandleBytes {
		return detached{}, errBadHandle
	}
	b, err := base64.RawURLEncoding.DecodeString(text)
	end := len(b) - crc32.Size
	if err != nil || end < 0 || crc32.ChecksumIEEE(b[:end]) != binary.BigEndian.Uint32(b[end:]) {
		return detached{}, errBadHandle
	}
	fields, name, _ := strings.Cut(string(b[:end]), "\n")
	d := detached{hold: driver.Hold{Name: name, Kind: driver.Mutex}}
	var ttl int64
	_, err = fmt.Sscanf(fields+"\n", handleFormat, &d.token, &d.hold.Token, &ttl, &d.hold.Owner)
	if err != nil || ttl <= 0 || d.token < 1 || d.token > d.hold.Token || driver.CheckName(name) != nil {
		return detached{}, errBadHandle
	}
	d.hold.TTL = time.Duration(ttl)
	return d, nil
}
