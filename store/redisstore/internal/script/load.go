package script

import (
	"bytes"
	"embed"
	"slices"
	"strings"
)

//go:embed lua
var sources embed.FS

// load concatenates Lua files that do not depend on a Config.
func load(files ...string) Script { return Config{}.load(files...) }

// load concatenates Lua files. The name "layout" stands for the file of the layout, and
// "config" for the constants that describe c.
func (c Config) load(files ...string) Script {
	return Script{}.withText(func() string {
		var pieces []piece
		for _, file := range files {
			pieces = c.appendFile(pieces, file)
		}
		return link(pieces)
	})
}

// A piece is a local function at the top level of a file, or the code between two.
type piece struct {
	function string // the name, or "" for other code
	text     string
}

// appendFile appends the pieces of a file. It replaces each line "--include FILE" with that
// file, and strips comment lines and indentation to keep requests small.
func (c Config) appendFile(pieces []piece, file string) []piece {
	var text bytes.Buffer // Unlike a strings.Builder, it keeps its memory after Reset.
	function := ""
	startPiece := func(next string) {
		pieces = append(pieces, piece{function, text.String()})
		function = next
		text.Reset()
	}
	for line := range strings.Lines(c.source(file)) {
		if rest, ok := strings.CutPrefix(line, "local function "); ok {
			startPiece(rest[:strings.IndexByte(rest, '(')])
		}
		code := strings.TrimSpace(line)
		switch included, ok := strings.CutPrefix(code, "--include "); {
		case ok && function != "":
			text.WriteString(link(c.appendFile(nil, included)))
		case ok:
			startPiece("")
			pieces = c.appendFile(pieces, included)
		case code != "" && !strings.HasPrefix(code, "--"):
			text.WriteString(code)
			text.WriteByte('\n')
		}
		if code == "end" && line[0] == 'e' {
			startPiece("")
		}
	}
	startPiece("")
	return pieces
}

func (c Config) source(file string) string {
	switch {
	case file == "config":
		return c.constants()
	case strings.HasPrefix(file, "rw/") && c.StringLayout:
		return ""
	case file == "layout" && c.StringLayout:
		file = "lib/string"
	case file == "layout":
		file = "lib/hash"
	}
	text, err := sources.ReadFile("lua/" + file + ".lua")
	if err != nil {
		panic(err) // the file names are constants
	}
	return string(text)
}

// link joins pieces. It leaves out functions that are never mentioned, because Lua creates
// every function on every run. Callers follow their callees, so one backward pass is enough.
func link(pieces []piece) string {
	var kept []string
	for _, p := range slices.Backward(pieces) {
		mentions := func(text string) bool { return strings.Contains(text, p.function) }
		if p.function == "" || slices.ContainsFunc(kept, mentions) {
			kept = slices.Insert(kept, 0, p.text) // The next piece is the likeliest caller.
		}
	}
	return strings.Join(kept, "")
}
