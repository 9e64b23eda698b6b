package main

import (
	"errors"
	"strings"
	"testing"
	"testing/fstest"
)

func newTestUI() (*ui, *strings.Builder) {
	var b strings.Builder
	return &ui{w: &b, width: func() int { return 20 }}, &b
}

// Text of others, such as a label, must not reach the terminal as commands.
func TestUIKeepsControlCharactersOut(t *testing.T) {
	u, out := newTestUI()
	u.warn("label %s", "a\x1b]0;owned\x07\nb\u009bc")
	if got, want := out.String(), "holdfast: label a]0;owned bc\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestUIHidesSecrets(t *testing.T) {
	for _, json := range []bool{false, true} {
		u, out := newTestUI()
		u.json = json
		u.hide(secrets("redis://ann:s3cr%20t@h/0?api_token=hush"))
		u.fail(errors.New("dial redis://ann:s3cr%20t@h/0?api_token=hush: s3cr t"))
		for _, bad := range []string{"s3cr", "hush"} {
			if strings.Contains(out.String(), bad) {
				t.Errorf("json %v: %q shows %q", json, out.String(), bad)
			}
		}
		if !strings.Contains(out.String(), "ann") {
			t.Errorf("json %v: %q hides more than secrets", json, out.String())
		}
	}
}

// A password that is empty, or what shows instead of one, leaves the rest readable.
func TestUIHidesOddSecrets(t *testing.T) {
	for where, want := range map[string]string{
		"redis://:@h":            "holdfast: dial max\n",
		"redis://h?password=":    "holdfast: dial max\n",
		"redis://:x@h?x_token=x": "holdfast: dial maxxxxx\n",
	} {
		u, out := newTestUI()
		u.hide(secrets(where))
		u.fail(errors.New("dial max"))
		if out.String() != want {
			t.Errorf("%s: got %q, want %q", where, out, want)
		}
	}
}

// A store's URL is shown without its secrets, however they are spelled.
func TestWithoutSecrets(t *testing.T) {
	for where, want := range map[string]string{
		"redis://ann:s3cr+t%23@h:1/2?prefix=a&password=%68ush&x_token=hush": "redis://ann:xxxxx@h:1/2?prefix=a",
		"redis://ann:s3cr t^%23@h": "redis://ann:xxxxx@h",
		"redis://ann:s3cr%t@h":     "redis:…",
		"memory:jobs":              "memory:jobs",
		"redis+sentinel://ann:s3cr,t@a:1,b:2,c/m/1?password=x": "redis+sentinel://ann:xxxxx@a:1,b:2,c/m/1",
		"redis+cluster://a:1,[::1]:2?prefix=p":                 "redis+cluster://a:1,[::1]:2?prefix=p",
		"redis+unix:///run/redis.sock?password_file=/etc/pw":   "redis+unix:///run/redis.sock?password_file=%2Fetc%2Fpw",
	} {
		if got := withoutSecrets(where); got != want {
			t.Errorf("%s is shown as %s, want %s", where, got, want)
		}
	}
}

// The waiting line is cut to a terminal of 20 columns, less two for the ^C that may
// follow it, and gone before anything else shows.
func TestUIDrawsInPlace(t *testing.T) {
	u, out := newTestUI()
	u.draw("waiting for a long time")
	u.draw("等待很长时间") // two columns each
	u.draw("short")
	u.warn("w")
	u.clear()
	want := "\rholdfast: waitin…\x1b[K" + "\rholdfast: 等待很…\x1b[K" + "\rholdfast: short\x1b[K" + "\r\x1b[K" + "holdfast: w\n"
	if out.String() != want {
		t.Errorf("got %q, want %q", out.String(), want)
	}
}

func TestInContainer(t *testing.T) {
	t.Setenv("container", "")
	file := &fstest.MapFile{}
	for name, c := range map[string]struct {
		root fstest.MapFS
		want bool
	}{
		"bare":       {fstest.MapFS{"proc/self/cgroup": {Data: []byte("0::/user.slice/session.scope\n")}}, false},
		"no proc":    {fstest.MapFS{}, false},
		"docker":     {fstest.MapFS{".dockerenv": file}, true},
		"podman":     {fstest.MapFS{"run/.containerenv": file}, true},
		"kubernetes": {fstest.MapFS{"proc/self/cgroup": {Data: []byte("1:cpu:/kubepods/pod1/c1\n")}}, true},
	} {
		if got := inContainer(c.root); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
	t.Setenv("container", "podman")
	if !inContainer(fstest.MapFS{}) {
		t.Error("the variable container is not looked at")
	}
}

func TestUIAsk(t *testing.T) {
	for input, want := range map[string]bool{"y\n": true, " YES\n": true, "n\n": false, "yeah\n": false, "\n": false, "": false} {
		u, out := newTestUI()
		if got := u.ask("revoke?", strings.NewReader(input)); got != want {
			t.Errorf("ask with input %q = %v, want %v", input, got, want)
		}
		if prompt := "holdfast: revoke? [y/N] "; !strings.HasPrefix(out.String(), prompt) {
			t.Errorf("output = %q, want prefix %q", out, prompt)
		}
	}
}
