package joboutput

import (
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/holdfast-go/holdfast/internal/lazyregexp"
	"github.com/holdfast-go/holdfast/internal/record"
)

const (
	hidden = "xxxxx"

	// minValueBytes spares values such as 1 and on, which occur in any text.
	minValueBytes = 4

	secretWord = `(?:pass|passw(?:or)?d|passphrase|pwd|secret|token|credentials?|auth|(?:api|access|account|private|secret|[_?&])[_-]?key(?:_base)?)`
	value      = `("(?:\\.|[^"\\\n])*"|'[^'\n]*'|\S+)`
)

// forms match the usual ways to write a secret, which is their only group.
var forms = []func() *regexp.Regexp{
	lazyregexp.New(`://[^\s:/]*:(\S+)@`),
	lazyregexp.New(`(?i)(?:authorization|cookie)\\?["']? ?[=:] *(?:(?:bearer|basic|token) +)?([^\n]+)`),
	lazyregexp.New(`(?i)` + secretWord + `\\?["']?[ \t]*(?:=>|[=:])[ \t]*` + value),
	lazyregexp.New(`(?i)\bbearer +(\S{8,})`),
	lazyregexp.New(`(?i)\s--[\w-]*` + secretWord + ` +` + value),
	lazyregexp.New(`\s(?:-u|--user)[ =]*[^\s:]+:` + value),
	lazyregexp.New(`\b(?:(?:mysql|mariadb|mongo|sshpass|7z|docker login)[^;&|\n]*? -p|(?:redis|valkey)-cli[^;&|\n]*? -a) *` + value),
	lazyregexp.New(`(?i)(?:identified by|password) +('[^'\n]*')`),
	lazyregexp.New(`\b((?:hf1_|gh[pousr]_|github_pat_|glpat-|xox[abprs]-|[sr]k_live_|eyJ)[\w.-]{16,})`), // tokens with a known prefix
	lazyregexp.New(`(?:\bhc-ping\.com/|\s--ping[ =]+["']?https?://)([^\s"']+)`),
	lazyregexp.New(`/ping/([\w-]{22,})`), // Healthchecks on another host
	lazyregexp.New(`PRIVATE KEY-----\n([\w+/=\n]*[\w+/=])`),
}

// commonError matches the first two words of errors that follow a colon, as in "auth: connection refused".
// One word would not do, because a password can be any word.
var commonError = lazyregexp.New(`(?i)^(?:connection (?:refused|reset|closed|timed)|(?:signature|token) (?:has|is|expired)|` +
	`(?:permission|access) denied|(?:failed|unable) to|could not|no such|not found|authentication failed|` +
	`invalid (?:credentials|signature|character)|context (?:deadline|canceled)|dial tcp|i/o timeout|unexpected EOF)\b`)

// findForms returns the start and the end of each secret that has one of the forms.
func findForms(text string) (spans [][2]int) {
	for _, form := range forms {
		for _, match := range form().FindAllStringSubmatchIndex(text, -1) {
			start, end := match[2], match[3]
			wordAfterColon := strings.HasSuffix(text[:start], ": ") && !strings.Contains(text[start:end], " ")
			if !wordAfterColon || !commonError().MatchString(text[start:]) {
				spans = append(spans, [2]int{start, end})
			}
		}
	}
	return spans
}

var (
	secretName = lazyregexp.New(`(?i)pass|pwd|secret|token|key|credential|auth(?:[^o]|oriz|$)|private|salt|cookie|signature|webhook|dsn|(?:^|_)(?:pw|pat|pin)$`)
	// notSecret matches the variables that only have such a name.
	notSecret = lazyregexp.New(`(?i)^(?:(?:OLD)?PWD=|HOLDFAST_TOKEN=\d+$|\w*(?:FILE|PATH|DIR|SOCK)=/|\w*=(?:true|false|none)$)`)
)

// A masker hides secrets in a job's output. In doubt it hides more.
type masker struct {
	values  map[string]bool // secrets that the job is known to have
	longest int             // no secret is expected to have more bytes
}

func newMasker(env, args []string) *masker {
	m := &masker{values: map[string]bool{}, longest: 8 << 10}
	m.learn(strings.Join(args, " "))
	for _, variable := range env {
		name, value, _ := strings.Cut(variable, "=")
		if m.learn(value); secretName().MatchString(name) && !notSecret().MatchString(variable) {
			m.addValue(value)
		}
	}
	return m
}

// learn adds the secrets within text, which a job may also print alone.
func (m *masker) learn(text string) {
	for _, span := range findForms(text) {
		secret := text[span[0]:span[1]]
		m.addValue(strings.Trim(secret, `"';`))
		if end := strings.IndexAny(secret, `"';&`); end > 0 {
			m.addValue(secret[:end])
		}
	}
}

// addValue adds each line of a secret, also as a URL has it.
func (m *masker) addValue(secret string) {
	decoded, _ := url.PathUnescape(secret)
	for line := range strings.Lines(plainText(secret + "\n" + decoded + "\n" + url.QueryEscape(secret))) {
		if line = strings.TrimSpace(line); len(line) >= minValueBytes {
			m.values[line], m.longest = true, max(m.longest, len(line))
		}
	}
}

// mask finds all secrets before it replaces any, because they can overlap.
func (m *masker) mask(text string) string {
	spans := findForms(text)
	for secret := range m.values {
		for start := 0; ; start++ {
			i := strings.Index(text[start:], secret)
			if i < 0 {
				break
			}
			start += i
			spans = append(spans, [2]int{start, start + len(secret)})
		}
	}
	slices.SortFunc(spans, func(a, b [2]int) int { return a[0] - b[0] })
	var b strings.Builder
	end := 0
	for _, span := range spans {
		if span[0] >= end {
			b.WriteString(text[end:span[0]] + hidden)
		}
		end = max(end, span[1])
	}
	return record.MaskSecrets(b.String() + text[end:])
}
