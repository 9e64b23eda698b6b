package joboutput

import (
	"bytes"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"
)

// TailBytes is the size of the end that is kept.
const TailBytes = 2000

// rawBytes is how much is kept before masking, which can shorten a text and needs whole lines.
const rawBytes = 32 << 10

// A piece is a part of one stream that starts at a line, unless it is cut.
type piece struct {
	order int
	text  []byte
	cut   bool // its first line has lost its start
}

// A tail keeps the last lines of two streams. It joins each stream's lines separately, so that the
// other stream cannot split a secret. It is safe for concurrent use.
type tail struct {
	mu     sync.Mutex
	writes int
	closed []piece  // whole lines
	size   int      // of closed
	open   [2]piece // the lines that have not ended
}

func (t *tail) add(stream int, b []byte) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.writes++
	p := &t.open[stream]
	if end := bytes.LastIndexByte(b, '\n') + 1; end > 0 {
		t.closed, t.size = append(t.closed, piece{t.writes, append(p.text, b[:end]...), p.cut}), t.size+len(p.text)+end
		for t.size-len(t.closed[0].text) >= rawBytes {
			t.size -= len(t.closed[0].text)
			t.closed[0], t.closed = piece{}, t.closed[1:]
		}
		*p, b = piece{}, b[end:]
	}
	if p.order, p.text = t.writes, append(p.text, b...); len(p.text) > 2*rawBytes {
		p.text, p.cut = append(p.text[:0], p.text[len(p.text)-rawBytes:]...), true
	}
}

// text masks before it cuts, because the start of a secret is what shows that it is one.
func (t *tail) text(m *masker) string {
	t.mu.Lock()
	defer t.mu.Unlock()
	pieces := slices.Concat(t.closed, t.open[:])
	slices.SortStableFunc(pieces, func(a, b piece) int { return a.order - b.order })
	var b strings.Builder
	for _, p := range pieces {
		text := plainText(string(p.text))
		if p.cut { // It may start with the rest of a secret.
			line, rest, _ := strings.Cut(text, "\n")
			line = m.mask(line)
			text = lastBytes(line, max(len(line)-m.longest, 0)) + "\n" + rest
		}
		if b.WriteString(text); text != "" && !strings.HasSuffix(text, "\n") {
			b.WriteByte('\n')
		}
	}
	return lastBytes(strings.TrimRight(m.mask(b.String()), "\n"), TailBytes)
}

// lastBytes returns at most n bytes from the end of s, in whole characters.
func lastBytes(s string, n int) string {
	start := max(len(s)-n, 0)
	for start < len(s) && !utf8.RuneStart(s[start]) {
		start++
	}
	return s[start:]
}
