//go:build linux || darwin || freebsd

package compat

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// streamFixture has the exchanges of one stream with a release's agent.
const streamFixture = "stream.json"

type exchange struct {
	Line  string // HANDLE stands for the handle in an earlier reply
	Reply object
}

// A stream is an upgraded connection to an agent.
type stream struct {
	t       *testing.T
	lines   io.Writer
	replies *json.Decoder
	handle  string
}

func (a agent) stream() *stream {
	t := a.t
	ctx, cancel := context.WithTimeout(t.Context(), testutil.Timeout)
	t.Cleanup(cancel)
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, a.url+"/v1/stream", strings.NewReader(`{"program":"app","pid":1}`))
	must(t, err)
	r.Header = http.Header{"Authorization": {"Bearer " + a.token}, "Connection": {"Upgrade"}, "Upgrade": {"holdfast"}}
	reply, err := new(http.Transport).RoundTrip(r)
	must(t, err)
	context.AfterFunc(ctx, func() { reply.Body.Close() })
	if reply.StatusCode != http.StatusSwitchingProtocols {
		t.Fatalf("POST /v1/stream: status %d, want 101", reply.StatusCode)
	}
	return &stream{t: t, lines: reply.Body.(io.Writer), replies: json.NewDecoder(reply.Body)}
}

func (s *stream) write(line string) {
	_, err := fmt.Fprintln(s.lines, strings.ReplaceAll(line, "HANDLE", s.handle))
	must(s.t, err)
}

func (s *stream) read() (reply object) {
	must(s.t, s.replies.Decode(&reply))
	if body, _ := reply["body"].(object); body["handle"] != nil {
		s.handle = fmt.Sprint(body["handle"])
	}
	return reply
}

// finish repeats a line until its request is finished.
func (s *stream) finish(line string) (reply object) {
	testutil.Eventually(s.t, "the request is finished", func() bool {
		s.write(line)
		reply = s.read()
		return reply["status"] != 202.0
	})
	return reply
}

// streamLine returns a line for the lease whose ID ends in name.
func streamLine(n int, op, name, rest string) string {
	return fmt.Sprintf(`{"n":%d,"caller":"0123456789abcdef","op":%q,"id":"0123456789abcdef-%s"%s}`, n, op, name, rest)
}

// checkStream checks that the current agent answers the recorded lines as the release's did.
func checkStream(t *testing.T, dir string) {
	var exchanges []exchange
	must(t, json.Unmarshal([]byte(readFile(t, filepath.Join(dir, streamFixture))), &exchanges))
	s := cli{currentCommand(t), sqliteKind.start(t).url}.agent(t).stream()
	for _, e := range exchanges {
		if got := s.finish(e.Line); !coversReply(got, e.Reply) {
			t.Fatalf("%s:\n got %v\nwant %v", e.Line, got, e.Reply)
		}
	}
}

// coversReply reports whether got has the fields of want. Those that vary need only the same type.
func coversReply(got, want object) bool {
	for name, value := range want {
		same := reflect.DeepEqual(got[name], value)
		switch name {
		case "body":
			body, _ := got[name].(object)
			same = coversReply(body, value.(object))
		case "token", "valid", "handle", "error", "warnings":
			same = reflect.TypeOf(got[name]) == reflect.TypeOf(value)
		}
		if !same {
			return false
		}
	}
	return true
}
