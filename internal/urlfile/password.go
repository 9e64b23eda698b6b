package urlfile

import (
	"slices"
	"strings"
	"sync"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/internal/textfile"
	"github.com/holdfast-go/holdfast/internal/usertext"
)

// A Password supplies the password for new connections. Only the server can tell whether
// a trailing space belongs to a password, or whether a file was read half written, so a
// Password offers a few candidates. It is safe for concurrent use.
type Password struct {
	mu       sync.Mutex                   // guards the fields below
	file     *file                        // nil if the password is fixed
	parse    func(Text) ([]string, error) // finds the readings in the file
	readings []string                     // of the current text, most likely first
	accepted [2]string                    // newest first; the servers of one store do not all change at once
}

// ExactPassword returns the Password that has only the given reading, or nil if that is empty.
func ExactPassword(password string) *Password {
	if password == "" {
		return nil
	}
	return &Password{readings: []string{password}}
}

// EnvPassword returns the Password in the value of an environment variable, or nil if
// the value is blank.
func EnvPassword(value string) *Password {
	r := readings(value)
	if r == nil {
		return nil
	}
	return &Password{readings: append(r, value)}
}

// OpenPassword returns the Password in the file that param names.
func OpenPassword(param storeurl.Param) (*Password, error) {
	f, err := open(param)
	if err != nil {
		return nil, err
	}
	parse := func(t Text) ([]string, error) {
		text := textfile.Decode(t.Raw) // Its line endings may belong to the password.
		return readings(text), textfile.Check(text)
	}
	r, err := parse(f.text())
	switch {
	case err != nil:
		return nil, lockerr.Invalid("%v: %w", f, err)
	case r == nil:
		return nil, lockerr.Invalid("%v is empty or blank; put the password in it", f)
	}
	return &Password{file: f, readings: r, parse: parse}, nil
}

// PasswordIn returns the Password that find extracts from a file in which # starts a comment, or
// nil if there is none. The other results are as for [ReadText].
func PasswordIn(param storeurl.Param, find func(text string) string) (*Password, Text, error) {
	parse := func(t Text) ([]string, error) {
		if found := find(t.Decoded); found != "" && textfile.Check(found) == nil {
			return []string{found}, nil
		}
		return nil, textfile.Check(t.Decoded, "#")
	}
	f := &file{param: param}
	if err := f.load(); err != nil {
		return nil, f.text(), err
	}
	r, err := parse(f.text())
	if r == nil {
		return nil, f.text(), err
	}
	return &Password{file: f, readings: r, parse: parse}, f.text(), nil
}

// readings returns the passwords that text can stand for, or nil if it is blank.
func readings(text string) []string {
	clean := usertext.Clean(text)
	if usertext.Unquote(clean) == "" {
		return nil
	}
	return []string{usertext.Unquote(clean), clean, strings.TrimRight(text, "\r\n")}
}

// Candidates returns the passwords to try, in order: the readings of what the file holds
// now, then the last passwords that worked. There is at least one, and usually only one.
// A file that is missing, blank or not UTF-8 counts as unchanged.
func (p *Password) Candidates() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.file != nil && p.file.reload() {
		if r, err := p.parse(p.file.text()); r != nil && err == nil {
			p.readings = r
		}
	}
	var list []string
	if p.accepted[0] != "" && slices.Contains(p.readings, p.accepted[0]) {
		list = append(list, p.accepted[0])
	}
	for _, s := range slices.Concat(p.readings, p.accepted[:]) {
		if s != "" && !slices.Contains(list, s) {
			list = append(list, s)
		}
	}
	return list
}

// Accepted records that a server accepted a candidate.
func (p *Password) Accepted(candidate string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if candidate != p.accepted[0] {
		p.accepted = [2]string{candidate, p.accepted[0]}
	}
}
