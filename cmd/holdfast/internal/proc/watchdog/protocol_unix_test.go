//go:build unix

package watchdog

import (
	"bytes"
	"reflect"
	"testing"
)

// A released run may start this version's watchdog.
func TestProtocolKeepsItsReleasedForm(t *testing.T) {
	const want = "\x01\x00\x01" + "\x00\x00\x00\x00\x00\x00\x00\x00" +
		"\x02\x00\x00\x00\x00\x00\x00\x00" + "\x09\x00\x00\x00\x00\x00\x00\x00" + "/a\x00a\x00\x00B=c" +
		"\x04\x00\x00\x00\x00\x00\x00\x00" + "\xfe\xff\xff\xff\xff\xff\xff\xff"
	c := Command{Path: "/a", Args: []string{"a", ""}, Env: []string{"B=c"}, OwnGroup: true, SignalGroup: true}
	var b bytes.Buffer
	sendCommand(&b, c)
	send(&b, MsgStatus, -2)
	if b.String() != want {
		t.Errorf("sent %q, want %q", &b, want)
	}
	if got, err := receiveCommand(&b); err != nil || !reflect.DeepEqual(got, c) {
		t.Errorf("receiveCommand = %+v, %v; want %+v", got, err, c)
	}
	if got, err := receive(&b); err != nil || got != (Message{MsgStatus, -2}) {
		t.Errorf("receive = %+v, %v; want the status -2", got, err)
	}
}
