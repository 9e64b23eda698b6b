package record

import (
	"strings"

	"github.com/holdfast-go/holdfast/internal/lazyregexp"
)

var (
	// A password may contain any character, so it reaches to the last @ before a space or the next URL.
	urlPassword = lazyregexp.New(`^([^\s:/]*:)\S*(@)|^[\w.~%-]{20,}(@)`)
	dsnPassword = lazyregexp.New(`(\w:)\S+(@(?:tcp|unix)\()`)
	secretValue = lazyregexp.New(`(?i)((?:passw(?:or)?d|pwd|secret|[?&][\w.-]*(?:token|key|sig|signature|credential|pass|auth))=)(?:'[^']*'|[^\s&"]+)`)
)

// MaskSecrets hides the passwords of the URLs and connection strings in text.
func MaskSecrets(text string) string {
	if !strings.ContainsAny(text, "@=") {
		return text
	}
	parts := strings.Split(secretValue().ReplaceAllString(text, "${1}xxxxx"), "://")
	for i := 1; i < len(parts); i++ {
		parts[i] = urlPassword().ReplaceAllString(parts[i], "${1}xxxxx$2$3")
	}
	return dsnPassword().ReplaceAllString(strings.Join(parts, "://"), "${1}xxxxx$2")
}
