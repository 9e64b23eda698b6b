package joboutput

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cronchild"
	"github.com/holdfast-go/holdfast/internal/lazyregexp"
)

// atomicBytes is the largest write that Linux never mixes with others on a pipe.
const atomicBytes = 4096

// A Label says how to mark the lines of a job.
type Label struct {
	Format string // cronchild.LabelText, cronchild.LabelJSON, or "" to leave the output unchanged
	Name   string
	Tick   time.Time // zero for none
}

// A lineWriter writes whole labeled lines. It splits a line that one write cannot hold.
type lineWriter struct {
	Label
	stream string
	log    io.Writer

	line  []byte // has not ended yet
	head  string // precedes the text of each line
	batch []byte // whole lines for the next write
}

func (l Label) writer(stream string, log io.Writer) *lineWriter {
	return &lineWriter{Label: l, stream: stream, log: log}
}

// Write never fails.
func (w *lineWriter) Write(b []byte) (int, error) {
	if w.Format == "" {
		writeAll(w.log, b)
		return len(b), nil
	}
	w.head = w.headAt(time.Now())
	for part := range bytes.Lines(b) {
		if w.line = append(w.line, part...); part[len(part)-1] == '\n' {
			w.add(w.line, false)
			w.line = w.line[:0]
		} else if len(w.line) > readBytes {
			end := len(w.line) - 1 // The last character may be incomplete.
			for end > len(w.line)-utf8.UTFMax && !utf8.RuneStart(w.line[end]) {
				end--
			}
			w.add(w.line[:end], true)
			w.line = append(w.line[:0], w.line[end:]...)
		}
	}
	w.flush()
	return len(b), nil
}

// endLine writes a line that lacks its line feed.
func (w *lineWriter) endLine() {
	if len(w.line) > 0 {
		w.Write([]byte("\n"))
	}
}

// headAt follows the forms of the daemon's log.
func (w *lineWriter) headAt(now time.Time) string {
	if w.Format == cronchild.LabelJSON {
		head := fmt.Sprintf(`{"time":"%s","event":"output","name":"%s",`, now.UTC().Format(time.RFC3339Nano), jsonEscaper.Replace(plainText(w.Name)))
		if !w.Tick.IsZero() {
			head += `"tick":"` + w.Tick.UTC().Format(time.RFC3339) + `",`
		}
		return head + `"stream":"` + w.stream + `","message":"`
	}
	head := fmt.Sprintf("%s %q", now.Format(time.RFC3339), w.Name)
	if !w.Tick.IsZero() {
		head += " tick " + w.Tick.Format(time.RFC3339)
	}
	return head + ": "
}

// jsonEscaper is enough for a line of plainText.
var jsonEscaper = strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\t", `\t`)

const partialEnd = `","partial":true}` + "\n"

func (w *lineWriter) add(line []byte, continues bool) {
	text := plainText(string(bytes.TrimRight(line, "\r\n")))
	for more := true; more; {
		part, end := text[:w.fit(text)], "\n"
		text = text[len(part):]
		more = text != ""
		if w.Format == cronchild.LabelJSON {
			if part, end = jsonEscaper.Replace(part), `"}`+"\n"; more || continues {
				end = partialEnd
			}
		}
		if len(w.batch)+len(w.head)+len(part)+len(end) > atomicBytes {
			w.flush()
		}
		w.batch = append(append(append(w.batch, w.head...), part...), end...)
	}
}

// fit returns how many bytes of text one line can hold.
func (w *lineWriter) fit(text string) int {
	room := max(atomicBytes-len(w.head)-len(partialEnd), 256)
	for i, r := range text {
		if room -= utf8.RuneLen(r); r == '\\' || r == '"' || r == '\t' {
			room--
		}
		if room < 0 {
			return i
		}
	}
	return len(text)
}

func (w *lineWriter) flush() {
	writeAll(w.log, w.batch)
	w.batch = w.batch[:0]
}

var colorCodes = lazyregexp.New(`\x1b\[[0-?]*[ -/]*[@-~]`)

// plainText returns valid UTF-8 whose only control characters are tabs and line feeds.
func plainText(s string) string {
	if strings.Contains(s, "\x1b[") {
		s = colorCodes().ReplaceAllString(s, "")
	}
	return strings.Map(func(r rune) rune {
		switch {
		case ' ' <= r && r <= '~', r == '\t', r == '\n':
		case r == '\r', r == '\u2028', r == '\u2029':
			return ' '
		case unicode.IsControl(r), unicode.Is(unicode.Bidi_Control, r):
			return -1
		}
		return r
	}, strings.ReplaceAll(s, "\r\n", "\n"))
}
