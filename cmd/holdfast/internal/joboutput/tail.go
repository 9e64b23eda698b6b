package joboutput

import (
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"
)

// TailBytes is the size of the end that is kept.
const TailBytes = 2000

// rawBytes is how much of a stream is kept before masking, which can shorten a text and needs whole lines.
const rawBytes = 32 << 10

// cutMark stands for the start of a stream that was not kept.
const cutMark = "..."

// A tail keeps the end of one stream. It is safe for concurrent use.
type tail struct {
	mu  sync.Mutex
	raw []byte
	cut bool // the first line may have lost its start
}

func (t *tail) add(b []byte) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.raw = append(t.raw, b...); len(t.raw) > 2*rawBytes {
		t.raw, t.cut = append(t.raw[:0], t.raw[len(t.raw)-rawBytes:]...), true
	}
}

// masked returns all that is kept, because the start of a secret is what shows that it is one.
func (t *tail) masked(m *masker) string {
	t.mu.Lock()
	defer t.mu.Unlock()
	text := plainText(string(t.raw))
	if t.cut { // It may start with the rest of a secret.
		line, rest, _ := strings.Cut(text, "\n")
		line = m.mask(line)
		text = cutMark + lastBytes(line, max(len(line)-m.longest, 0)) + "\n" + rest
	}
	return strings.TrimRightFunc(m.mask(text), unicode.IsSpace)
}

// joinEnds fits the ends of both streams into [TailBytes]. Each gets half, and what the other does
// not need. Standard error comes last, so the last line is the likeliest to name a failure. The order
// of the reads would not do: two pipes have none, and many programs flush their output as they exit.
func joinEnds(stdout, stderr string) string {
	if stdout == "" || stderr == "" {
		return shorten(stdout+stderr, TailBytes)
	}
	stdout += "\n"
	stderr = shorten(stderr, max(TailBytes/2, TailBytes-len(stdout)))
	return shorten(stdout+stderr, TailBytes)
}

// shorten is like lastBytes, but marks a cut.
func shorten(s string, n int) string {
	if len(s) <= n {
		return s
	}
	return cutMark + lastBytes(s, n-len(cutMark))
}

// lastBytes returns at most n bytes from the end of s, in whole characters.
func lastBytes(s string, n int) string {
	start := max(len(s)-n, 0)
	for start < len(s) && !utf8.RuneStart(s[start]) {
		start++
	}
	return s[start:]
}
