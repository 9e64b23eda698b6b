// Package textfile turns the files and streams that a user supplies into text. They are UTF-8, or
// UTF-16 with a byte order mark. No other encoding is guessed, and errors never show the content.
package textfile

import (
	"bufio"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/holdfast-go/holdfast/internal/usertext"
)

// maxSize is several times the size of a system's CA bundle.
const maxSize = 4 << 20

// ErrTooLarge is the error of [ReadAll] for content past the limit.
var ErrTooLarge = fmt.Errorf("larger than %d MiB", maxSize>>20)

// ReadAll returns the undecoded content of r. It fails on content that is too large.
func ReadAll(r io.Reader) (string, error) {
	b, err := io.ReadAll(io.LimitReader(r, maxSize+1))
	if len(b) > maxSize {
		return "", ErrTooLarge
	}
	return string(b), err
}

func decoder() transform.Transformer { return unicode.BOMOverride(transform.Nop) }

// Decode obeys and removes a byte order mark. Other encodings pass unchanged, for [Check] to find.
func Decode(content string) string {
	text, _, _ := transform.String(decoder(), content) // No decoder of BOMOverride fails.
	return text
}

// Lines returns the lines of a text, without their endings.
func Lines(text string) []string {
	text = strings.ReplaceAll(text, "\r\n", "\n")
	return strings.Split(strings.ReplaceAll(text, "\r", "\n"), "\n")
}

// Check returns an error with the first line of a decoded text that is not UTF-8. That includes a
// line with a zero byte, as in UTF-16 without its mark. It skips the lines that start with one of
// the given comment signs.
func Check(text string, commentSigns ...string) error {
	for i, line := range Lines(text) {
		isComment := func(sign string) bool { return strings.HasPrefix(strings.TrimSpace(line), sign) }
		if strings.Contains(line, "\x00") || !utf8.ValidString(line) && !slices.ContainsFunc(commentSigns, isComment) {
			return fmt.Errorf("line %d is not UTF-8 text; save the file as UTF-8", i+1)
		}
	}
	return nil
}

// ReadLine returns the first line of r that is not blank, decoded and cleaned, or "" if
// there is none. It does not wait for the end of r, and may read beyond that line.
func ReadLine(r io.Reader) (string, error) {
	in := bufio.NewReader(transform.NewReader(io.LimitReader(r, 64<<10), decoder()))
	var text []byte
	for start := 0; ; {
		c, err := in.ReadByte()
		if err != nil && err != io.EOF {
			return "", err
		}
		if err == io.EOF || c == '\n' || c == '\r' {
			if line := usertext.Clean(string(text[start:])); line != "" || err == io.EOF {
				return line, Check(string(text))
			}
			start = len(text)
		}
		text = append(text, c)
	}
}
