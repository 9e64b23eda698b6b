//go:build unix

package joboutput

import (
	"context"
	"encoding/json"
	"io"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cronchild"
)

var tick = time.Date(2030, 1, 2, 3, 0, 0, 0, time.FixedZone("", 3600))

// writes records each write.
type writes []string

func (w *writes) Write(b []byte) (int, error) {
	*w = append(*w, string(b))
	return len(b), nil
}

// labeled returns the lines for text, which arrives in chunks of the given size.
func labeled(t *testing.T, format, text string, size int) []string {
	t.Helper()
	var log writes
	w := Label{format, `g/"a"`, tick}.writer("stderr", &log)
	for ; text != ""; text = text[min(size, len(text)):] {
		if w.Write([]byte(text[:min(size, len(text))])); len(w.line) > readBytes {
			t.Fatalf("%d bytes are buffered", len(w.line))
		}
	}
	w.endLine()
	for _, s := range log {
		if len(s) > atomicBytes || !strings.HasSuffix(s, "\n") || !utf8.ValidString(s) {
			t.Fatalf("a write of %d bytes could mix with others, or is not text", len(s))
		}
	}
	return strings.Split(strings.TrimSuffix(strings.Join(log, ""), "\n"), "\n")
}

func TestLabeledLinesStayText(t *testing.T) {
	head := regexp.MustCompile(`(?m)^\S+ "g/\\"a\\"" tick 2030-01-02T03:00:00\+01:00: `)
	for _, size := range []int{1, 1000} {
		lines := labeled(t, cronchild.LabelText, "é\tb\r\n\n\x1b[1;31mred\x1b[0m\x1b]0;t\a\u009b\u202e\n1%\r2%\xff\nlast", size)
		if got, want := head.ReplaceAllString(strings.Join(lines, "\n"), ">"), ">é\tb\n>\n>red]0;t\n>1% 2%\ufffd\n>last"; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestJSONLinesRestoreLongLines(t *testing.T) {
	text := "short\n\n" + strings.Repeat("€\"\\\t<x", 20000) + "\n" + strings.Repeat("many\n", 500) + "last"
	for _, size := range []int{1001, readBytes} {
		var got strings.Builder
		for _, line := range labeled(t, cronchild.LabelJSON, text, size) {
			var e struct {
				Time, Tick                   time.Time
				Event, Name, Stream, Message string
				Partial                      bool
			}
			if err := json.Unmarshal([]byte(line), &e); err != nil || e.Event != "output" || e.Name != `g/"a"` || e.Stream != "stderr" || !e.Tick.Equal(tick) || e.Time.IsZero() {
				t.Fatalf("%.200s: %v", line, err)
			}
			if got.WriteString(e.Message); !e.Partial {
				got.WriteString("\n")
			}
		}
		if got.String() != text+"\n" {
			t.Errorf("chunks of %d bytes change the text", size)
		}
	}
}

func TestBlockedLogDelaysNeitherTheTailNorLosesOutput(t *testing.T) {
	r, log, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	log.SetWriteDeadline(time.Now().Add(20 * time.Millisecond))
	filled, _ := log.Write(make([]byte, 2*pipeBytes))
	log.SetWriteDeadline(time.Time{})
	c, err := Start(Label{}, log, log)
	if err != nil {
		t.Fatal(err)
	}
	stdout, _ := c.Files()
	want := strings.Repeat("\x1b[1mline\n", 1000) + "the cause"
	for line := range strings.Lines(want) {
		stdout.WriteString(line)
	}
	if c.Drain(); !strings.HasSuffix(c.Tail(nil, nil), "line\nthe cause") {
		t.Errorf("the tail is %q", c.Tail(nil, nil))
	}
	go func() {
		defer log.Close()
		if err := c.Close(context.Background()); err != nil {
			t.Error(err)
		}
	}()
	if got, _ := io.ReadAll(r); string(got[filled:]) != want {
		t.Errorf("the log has %d of %d bytes", len(got)-filled, len(want))
	}
}
