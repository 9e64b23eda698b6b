package record

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/holdfast-go/holdfast/internal/lazyregexp"
)

// masks are applied in order. Each keeps its first and second group, and hides what is between them.
var masks = []func() *regexp.Regexp{
	// A password may contain any character, so it reaches to the last @ before a space or a quote.
	lazyregexp.New(`^(//[^\s:/]*:)(?:\S*|[^\d"\n][^"\n]{0,64}?)(@)`),
	lazyregexp.New(`^(//)[^\s:/@]+(@)`),         // Redis and Git take a lone word for the secret.
	lazyregexp.New(`(invalid port ":)[^"]*(")`), // as net/url says about a password with a slash
	lazyregexp.New(`(\w:)\S+(@(?:tcp\(|unix\(|/))`),
	lazyregexp.New(`(?i)((?:passw(?:or)?d|pwd|secret|(?:account|access|api)_?key|[?&][\w.-]*(?:token|key|sig|signature|credential|pass|auth)) ?= ?)` +
		`(?:'[^']*'|"[^"]*"|[^\s&"]+)`),
}

// MaskSecrets hides the passwords of the URLs and connection strings in text. In doubt it hides more.
func MaskSecrets(text string) string {
	if !strings.ContainsAny(text, "@=") {
		return text
	}
	parts := strings.Split(text, "://")
	for i := range parts {
		if i > 0 {
			parts[i] = "//" + parts[i]
		}
		for _, mask := range masks {
			parts[i] = mask().ReplaceAllString(parts[i], "${1}xxxxx$2")
		}
	}
	return strings.Join(parts, ":")
}

// DescribeError returns what is stored of a job's error. That is only a type,
// because an error's text can hold secrets that no mask knows.
func DescribeError(err error) string {
	for ; err != nil; err = errors.Unwrap(err) {
		name := fmt.Sprintf("%T", err)
		if !strings.HasPrefix(name, "*fmt.") && !strings.HasPrefix(name, "*errors.") {
			return "the job returned an error of type " + name
		}
	}
	return "the job returned an error"
}
