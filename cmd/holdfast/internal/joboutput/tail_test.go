package joboutput

import (
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"
)

var (
	testEnv = []string{
		"DB_PASSWORD=correct horse", "API_KEY=horse battery", "TLS_KEY=first-row\nsecond-row", "DATABASE_URL=postgres://app:p%40ssage@db/x",
		"PWD=/srv/app", "AUTH_ENABLED=true", "USE_TOKEN=1", "HOLDFAST_TOKEN=1234", "KEY_FILE=/etc/k", "GIT_AUTHOR_NAME=Alice",
	}
	testArgs = []string{"sh", "-c", "PGPASSWORD=inline1 psql; mysql -pinline2"}
)

// tailOf writes the texts to the two streams in turn.
func tailOf(texts ...string) string {
	var c Capture
	for i, text := range texts {
		for ; text != ""; text = text[min(readBytes, len(text)):] {
			c.tails[i%2].add([]byte(text[:min(readBytes, len(text))]))
		}
	}
	return c.Tail(testEnv, testArgs)
}

func TestTailHidesSecrets(t *testing.T) {
	for _, form := range []string{
		"redis://:%@h", "https://%@h/repo", "app:%@tcp(db)/x", "password=%", "PGPASSWORD='a %'", `{"api_key": "a\" %"}`, "token: %",
		"\x1b[1msecret\x1b[0m=%", "> Authorization: Bearer %", "Set-Cookie: a=b; id=%", "+ mysql -h db -p%", "+ redis-cli -a %",
		"+ curl -u app:% h", "+ tool --access-token %", "GET /x?sig=%", "IDENTIFIED BY '%'", "hf1_0123456789abcdef%", "ghp_0123456789abcdef%",
		"-----BEGIN PRIVATE KEY-----\nAAAA\n%\n-----END",
		"GET https://hc-ping.com/%/report", "http://monitor/ping/0123456789abcdef%", "# holdfast: --ping 'https://monitor/%'",
	} {
		if got := tailOf(strings.ReplaceAll(form, "%", "hunter22") + "\nthe cause\n"); strings.Contains(got, "hunter") || !strings.HasSuffix(got, "\nthe cause") {
			t.Errorf("%q is kept as %q", form, got)
		}
	}
	for _, secret := range []string{"correct horse", "correct horse battery", "correct+horse", "second-row", "p@ssage", "inline1", "inline2"} {
		if got := tailOf("<" + secret + ">"); got != "<xxxxx>" {
			t.Errorf("%q is kept as %q", secret, got)
		}
	}
	const harmless = "/srv/app/x:1234: Alice cannot read /etc/k, true\nERROR: relation \"orders\" does not exist (exit 1)"
	if got := tailOf(harmless); got != harmless {
		t.Errorf("got %q", got)
	}
}

func TestTailKeepsACommonErrorAfterATellingWord(t *testing.T) {
	for text, want := range map[string]string{
		"auth: connection refused":                  "auth: connection refused",
		"invalid token: signature has expired":      "invalid token: signature has expired",
		"read secret: Permission denied":            "read secret: Permission denied",
		"auth: failed to send password=hunter22":    "auth: failed to send password=xxxxx",
		"password: hunter was refused":              "password: xxxxx was refused",
		"password: access for bob":                  "password: xxxxx for bob",
		"password: connection\nrefused":             "password: xxxxx\nrefused",
		"password=access denied":                    "password=xxxxx denied",
		"password: no suchlike":                     "password: xxxxx suchlike",
		"Authorization: access denied for hunter22": "Authorization: xxxxx",
	} {
		if got := newMasker(nil, []string{"echo", text}).mask(text); got != want {
			t.Errorf("%q is kept as %q", text, got)
		}
	}
	if got := newMasker([]string{"PASSWORD=access"}, nil).mask("password: access denied"); got != "password: xxxxx denied" {
		t.Errorf("a known secret is kept as %q", got)
	}
}

func TestTailEndsWithStandardErrorWhicheverStreamIsReadLast(t *testing.T) {
	const cause = "Traceback\nValueError: no orders"
	for _, lines := range []int{1, 300, 100000} {
		stdout := strings.Repeat("an ordinary line\n", lines) + "the last one"
		for _, got := range []string{tailOf(stdout, cause+"\n"), tailOf("", cause+"\n", stdout)} {
			if !strings.HasSuffix(got, "line\nthe last one\n"+cause) || len(got) > TailBytes {
				t.Errorf("after %d lines, %d bytes are kept, which end with %q", lines, len(got), lastBytes(got, 60))
			}
		}
	}
}

func TestEachStreamHasHalfOfTheTailAndWhatTheOtherLeaves(t *testing.T) {
	for _, c := range []struct{ stdout, stderr, wantStdout, wantStderr int }{
		{5000, 5000, 996, 997},
		{5000, 100, 1896, 100},
		{100, 5000, 100, 1896},
		{5000, 0, 1997, 0},
		{0, 5000, 0, 1997},
	} {
		got := tailOf(strings.Repeat("o", c.stdout)+"\n", strings.Repeat("e", c.stderr)+" \n")
		if o, e := strings.Count(got, "o"), strings.Count(got, "e"); o != c.wantStdout || e != c.wantStderr {
			t.Errorf("%+v: got %d and %d bytes", c, o, e)
		}
	}
}

func TestTailMarksTheCutOfEachStream(t *testing.T) {
	long := strings.Repeat("x", 2*TailBytes)
	for _, c := range []struct{ stdout, stderr, want string }{
		{"x", "x", "x\nx"},
		{long, "", "...x"},
		{"x", long, "x\n...x"},
		{long, long, "...x\n...x"},
		{strings.Repeat("x", 3*rawBytes), "", "...x"},
	} {
		if got := regexp.MustCompile("x+").ReplaceAllString(tailOf(c.stdout, c.stderr), "x"); got != c.want {
			t.Errorf("%d and %d bytes are kept as %q, want %q", len(c.stdout), len(c.stderr), got, c.want)
		}
	}
}

func TestTailMasksBeforeItCuts(t *testing.T) {
	if got := tailOf("a correct", "other\n", " horse\n", "open"); got != "a xxxxx\nother\nopen" {
		t.Errorf("a secret in two writes is kept as %q", got)
	}
	for _, start := range []string{"", strings.Repeat("€", rawBytes)} {
		for n := TailBytes - 12; n < TailBytes; n += 3 {
			got := tailOf(start + "correct horse" + strings.Repeat("€", n/3))
			if strings.ContainsAny(got, "horse") || len(got) > TailBytes || len(got) < TailBytes-20 || !utf8.ValidString(got) {
				t.Errorf("got %d bytes: %.30q", len(got), got)
			}
		}
	}
	// Masking shrinks this line so much that its cut start would show.
	for n := range 4 {
		if got := tailOf(strings.Repeat("correct horse battery ", 100) + strings.Repeat(" password="+strings.Repeat("Z", 3000+n), 40) + "\nend"); strings.Contains(got, "Z") {
			t.Errorf("got %.30q", got)
		}
	}
}

func TestTailOfEndlessOutputIsBounded(t *testing.T) {
	for _, chunk := range []string{"y\n", strings.Repeat("y", 1000)} {
		var tail tail
		for range 10 * rawBytes / len(chunk) {
			tail.add([]byte(chunk))
		}
		if size := len(tail.raw); size > 2*rawBytes {
			t.Errorf("%d bytes are kept", size)
		}
	}
}
