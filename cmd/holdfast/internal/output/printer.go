package output

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/term"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/epoch"
)

const prefix = "holdfast: "

// Printer prints messages as text or JSON. It is safe for concurrent use once JSON
// and Quiet are set and Abbreviate has been called.
type Printer struct {
	JSON, Quiet bool
	tty         bool

	shortNames map[string]string // see Abbreviate
	warned     sync.Map          // the texts that WarnOnce has printed

	mu          sync.Mutex // guards the fields below
	w           io.Writer
	width       func() int
	statusShown bool // the status line is on the screen
}

const defaultWidth = 80

// NewPrinter returns a Printer that writes directly to w.
func NewPrinter(w io.Writer) *Printer {
	return &Printer{w: w, width: func() int { return defaultWidth }}
}

// NewStderrPrinter returns a Printer for standard error. It buffers messages while
// standard error blocks.
func NewStderrPrinter() *Printer {
	fd := int(os.Stderr.Fd())
	p := NewPrinter(&asyncWriter{w: os.Stderr})
	p.tty = term.IsTerminal(fd) && os.Getenv("TERM") != "dumb"
	p.width = func() int {
		if w, _, err := term.GetSize(fd); err == nil && w > 0 {
			return w
		}
		return defaultWidth
	}
	return p
}

// Redirect sends later messages to w, and buffers them while it blocks.
func (p *Printer) Redirect(w io.Writer) {
	p.Flush()
	p.w = &asyncWriter{w: w}
}

// Flush waits until all messages are written. Call it before the process exits.
func (p *Printer) Flush() {
	if w, ok := p.w.(*asyncWriter); ok {
		w.flush()
	}
}

// Abbreviate replaces a lock name that contains a password wherever later messages
// quote it, as the library's errors do. It replaces only the whole name: masking a
// password such as "lock" in all text would reveal it.
func (p *Printer) Abbreviate(name, short string) {
	if p.shortNames == nil {
		p.shortNames = map[string]string{}
	}
	p.shortNames[name] = short
}

// Warnf prints a warning unless Quiet is set.
func (p *Printer) Warnf(format string, args ...any) { p.Infof("warning", format, args...) }

// WarnOnce prints a warning, even if Quiet is set, unless it has printed it before.
func (p *Printer) WarnOnce(text string) {
	if _, repeated := p.warned.LoadOrStore(text, true); !repeated {
		p.Printf("warning", "%s", text)
	}
}

// PrintError prints a fatal error. In text mode, Quiet suppresses errors that only
// report whether a lock is held.
func (p *Printer) PrintError(err error) {
	code := exit.Code(err)
	if p.JSON {
		p.Emit(Event{Event: "error", Code: &code, Message: err.Error()})
		return
	}
	if p.Quiet && (code == exit.Held || code == exit.Timeout || code == exit.NotHeld) {
		return
	}
	p.Printf("error", "%v", err)
}

// Infof is like Printf, but prints nothing if Quiet is set.
func (p *Printer) Infof(kind, format string, args ...any) {
	if !p.Quiet {
		p.Printf(kind, format, args...)
	}
}

// Printf prints a one-line message. In JSON mode, kind is the name of the event.
func (p *Printer) Printf(kind, format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if p.JSON {
		p.Emit(Event{Event: kind, Message: text})
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.clearStatusLocked()
	fmt.Fprintf(p.w, "%s%s\n", prefix, p.Sanitize(text))
}

// Emit prints an event in JSON mode and does nothing otherwise.
func (p *Printer) Emit(e Event) {
	if !p.JSON {
		return
	}
	e.Time, e.TokenString = time.Now().UTC(), epoch.Text(e.Token)
	p.mu.Lock()
	defer p.mu.Unlock()
	if short, ok := p.shortNames[e.Name]; ok {
		e.Name = short
	}
	e.Message = p.Sanitize(e.Message)
	line, err := json.Marshal(e)
	if err != nil {
		line = fmt.Appendf(nil, `{"event":"error","message":%q}`, err)
	}
	fmt.Fprintf(p.w, "%s\n", escapeJSON(line))
}

// PrintTable prints the lines of a table as they are, so its cells must have been quoted.
func (p *Printer) PrintTable(table string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	fmt.Fprint(p.w, table)
}

// CanConfirm reports whether the user can see and answer a prompt.
func CanConfirm() bool {
	return term.IsTerminal(int(os.Stdin.Fd())) && term.IsTerminal(int(os.Stderr.Fd()))
}

// Confirm prints a question and reports whether the user answered yes.
func (p *Printer) Confirm(question string, in io.Reader) bool {
	p.mu.Lock()
	fmt.Fprintf(p.w, "%s%s [y/N] ", prefix, p.Sanitize(question))
	p.mu.Unlock()
	answer, err := bufio.NewReader(in).ReadString('\n')
	if err != nil {
		fmt.Fprintln(p.w) // The input ended without a newline.
	}
	answer = strings.ToLower(strings.TrimSpace(answer))
	return answer == "y" || answer == "yes"
}

// ShowsProgress reports whether the progress of a wait should be printed.
func (p *Printer) ShowsProgress() bool { return p.JSON || p.tty && !p.Quiet }

// SetStatus replaces the status line. It truncates the text and leaves room for an
// echoed ^C, which would otherwise wrap the line.
func (p *Printer) SetStatus(text string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	fmt.Fprintf(p.w, "\r%s\x1b[K", truncate(prefix+p.Sanitize(text), max(p.width()-len("^C")-1, 1)))
	p.statusShown = true
}

// ClearStatus erases the status line.
func (p *Printer) ClearStatus() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.clearStatusLocked()
}

func (p *Printer) clearStatusLocked() {
	if p.statusShown {
		fmt.Fprint(p.w, "\r\x1b[K")
		p.statusShown = false
	}
}

// Sanitize applies Abbreviate and removes control characters, which labels and errors
// from the store may contain.
func (p *Printer) Sanitize(text string) string {
	for name, short := range p.shortNames {
		text = strings.ReplaceAll(text, strconv.Quote(name), strconv.Quote(short))
	}
	return strings.Map(sanitizeRune, text)
}
