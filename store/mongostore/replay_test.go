package mongostore

import (
	"context"
	"encoding/binary"
	"io"
	"net"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// These stand for a reply in the script of a replay.
const hangUp, silence = "hang up", "silence"

// A replay answers commands with replies that were recorded from MongoDB 8.0. Its handshake
// is that of a router, so that the driver sends any read preference along.
type replay struct {
	addr     string
	replies  map[string]bson.Raw
	commands chan bson.Raw // those that have taken a step of the script
	script   chan string
	events   chan string  // the script for getMore
	members  atomic.Int32 // that the command hello reports
}

func startReplay(t *testing.T, script ...string) *replay {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	servertest.Check(t, err)
	r := &replay{addr: l.Addr().String(), commands: make(chan bson.Raw, 100), script: make(chan string, 100), events: make(chan string, 1)}
	text, err := os.ReadFile("testdata/replies.json")
	servertest.Check(t, err)
	servertest.Check(t, bson.UnmarshalExtJSON(text, true, &r.replies))
	r.members.Store(3)
	for _, name := range script {
		r.script <- name
	}
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	wg.Go(func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			wg.Go(func() { r.serve(ctx, c) })
		}
	})
	t.Cleanup(func() {
		l.Close()
		cancel()
		wg.Wait()
	})
	return r
}

func (r *replay) url() string { return "mongodb://" + r.addr + "/d?directConnection=true" }

func (r *replay) serve(ctx context.Context, c net.Conn) {
	const opReply, opQuery, opMsg = 1, 2004, 2013
	type header struct{ Length, ID, ReplyTo, Op int32 }
	defer c.Close()
	defer context.AfterFunc(ctx, func() { c.Close() })()
	handshake, _ := bson.Marshal(bson.M{"ok": 1, "ismaster": true, "msg": "isdbgrid", "maxWireVersion": 25, "logicalSessionTimeoutMinutes": 30})
	for h := (header{}); binary.Read(c, binary.LittleEndian, &h) == nil; {
		body := make([]byte, h.Length-16)
		if _, err := io.ReadFull(c, body); err != nil {
			return
		}
		op, reply := int32(opMsg), append(make([]byte, 5), handshake...)
		if h.Op == opQuery {
			op, reply = opReply, slices.Concat(make([]byte, 16), []byte{1, 0, 0, 0}, handshake)
		} else if bson.Raw(body[5:]).Index(0).Key() == "hello" {
			set, _ := bson.Marshal(bson.M{"ok": 1, "isWritablePrimary": true, "hosts": make([]string, r.members.Load())})
			reply = append(reply[:5], set...)
		} else if name := r.next(body[5:]); name == hangUp {
			return
		} else if name == silence {
			continue
		} else if name != "" {
			reply = append(reply[:5], r.replies[name]...)
		}
		message, _ := binary.Append(nil, binary.LittleEndian, header{int32(16 + len(reply)), 0, h.ID, op})
		_, _ = c.Write(append(message, reply...))
	}
}

// next returns the name of the reply, or "" for the driver's own commands.
func (r *replay) next(cmd bson.Raw) string {
	script := r.script
	switch cmd.Index(0).Key() {
	case "aggregate", "findAndModify":
		r.commands <- cmd
	case "getMore":
		script = r.events
	default:
		return ""
	}
	select {
	case name := <-script:
		return name
	default:
		return silence
	}
}
