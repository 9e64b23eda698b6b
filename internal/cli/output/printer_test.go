package output

import (
	"errors"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/storeurl"
)

func newTestPrinter() (*Printer, *strings.Builder) {
	var b strings.Builder
	return &Printer{w: &b, width: func() int { return 20 }}, &b
}

// Untrusted text, such as a label, must not send escape sequences to the terminal.
func TestPrinterStripsControlCharacters(t *testing.T) {
	p, out := newTestPrinter()
	p.Warnf("label %s", "a\x1b]0;owned\x07\nb\u009bc")
	if got, want := out.String(), "holdfast: label a]0;owned bc\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestPrinterHidesSecrets(t *testing.T) {
	for _, json := range []bool{false, true} {
		p, out := newTestPrinter()
		p.JSON = json
		p.Hide(storeurl.Secrets("redis://ann:s3cr%20t@h/0?api_token=hush"))
		p.PrintError(errors.New("dial redis://ann:s3cr%20t@h/0?api_token=hush: s3cr t"))
		for _, secret := range []string{"s3cr", "hush"} {
			if strings.Contains(out.String(), secret) {
				t.Errorf("json %v: %q shows %q", json, out.String(), secret)
			}
		}
		if !strings.Contains(out.String(), "ann") {
			t.Errorf("json %v: %q hides more than secrets", json, out.String())
		}
	}
}

// An empty password, or one that is part of the mask, must not garble the message.
func TestPrinterHidesDegenerateSecrets(t *testing.T) {
	for url, want := range map[string]string{
		"redis://:@h":            "holdfast: dial max\n",
		"redis://h?password=":    "holdfast: dial max\n",
		"redis://:x@h?x_token=x": "holdfast: dial maxxxxx\n",
	} {
		p, out := newTestPrinter()
		p.Hide(storeurl.Secrets(url))
		p.PrintError(errors.New("dial max"))
		if out.String() != want {
			t.Errorf("%s: got %q, want %q", url, out, want)
		}
	}
}

// The status line fits 20 columns with room for ^C, and is erased before the next
// message.
func TestPrinterStatusLine(t *testing.T) {
	p, out := newTestPrinter()
	p.SetStatus("waiting for a long time")
	p.SetStatus("等待很长时间") // two columns each
	p.SetStatus("short")
	p.Warnf("w")
	p.ClearStatus()
	want := "\rholdfast: waitin…\x1b[K" + "\rholdfast: 等待很…\x1b[K" + "\rholdfast: short\x1b[K" + "\r\x1b[K" + "holdfast: w\n"
	if out.String() != want {
		t.Errorf("got %q, want %q", out.String(), want)
	}
}

func TestPrinterConfirm(t *testing.T) {
	for input, want := range map[string]bool{"y\n": true, " YES\n": true, "n\n": false, "yeah\n": false, "\n": false, "": false} {
		p, out := newTestPrinter()
		if got := p.Confirm("revoke?", strings.NewReader(input)); got != want {
			t.Errorf("Confirm with input %q = %v, want %v", input, got, want)
		}
		if prompt := "holdfast: revoke? [y/N] "; !strings.HasPrefix(out.String(), prompt) {
			t.Errorf("output = %q, want prefix %q", out, prompt)
		}
	}
}
