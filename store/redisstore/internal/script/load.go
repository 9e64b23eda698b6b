package script

import (
	"embed"
	"regexp"
	"slices"
	"strings"
)

//go:embed lua
var sources embed.FS

// load concatenates Lua files. It strips comment lines to keep requests small.
func load(files ...string) Script {
	var source strings.Builder
	for _, file := range files {
		text, err := sources.ReadFile("lua/" + file + ".lua")
		if err != nil {
			panic(err) // the file names are constants
		}
		source.Write(text)
	}
	var b strings.Builder
	for line := range strings.Lines(removeUnused(source.String())) {
		if line = strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "--") {
			b.WriteString(line + "\n")
		}
	}
	return Script{}.withText(b.String())
}

var functionPattern = regexp.MustCompile(`(?ms)^local function (\w+)\(.*?^end\n`)

// removeUnused removes functions that are never called, because Lua creates every
// function on every run. Callers follow their callees, so one backward pass is enough.
func removeUnused(text string) string {
	for _, f := range slices.Backward(functionPattern.FindAllStringSubmatch(text, -1)) {
		if rest := strings.Replace(text, f[0], "", 1); !strings.Contains(rest, f[1]+"(") {
			text = rest
		}
	}
	return text
}
