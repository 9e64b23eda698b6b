package holdfast_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
)

func init() { holdfast.Register("broken", openBroken) }

func openBroken(context.Context, string, *holdfast.Options) (*holdfast.Client, error) {
	return nil, holdfast.ErrUnavailable
}

// An unusable URL produces a clear error that does not contain the password.
func TestOpenErrors(t *testing.T) {
	for _, c := range []struct {
		url  string
		is   error
		text []string
	}{
		{"", holdfast.ErrInvalid, []string{"redis://HOST:PORT"}},
		{"nothing", holdfast.ErrInvalid, []string{"not a store URL", "redis://HOST:PORT"}},
		{"localhost:6379", holdfast.ErrInvalid, []string{"not a store URL", "redis://"}},
		{":", holdfast.ErrInvalid, []string{"not a store URL", "redis://HOST:PORT"}},
		{"memory:a?b=c", holdfast.ErrInvalid, []string{"a memory store URL takes only a name"}},
		{"carrier-pigeon://loft", holdfast.ErrInvalid, []string{"carrier-pigeon", "memory"}},
		{"broken://user:secret@host/0", holdfast.ErrUnavailable, []string{"broken://user:xxxxx@host/0", "unreachable"}},
		{"broken://:12?34secret@host", holdfast.ErrUnavailable, []string{"broken:…"}},
		{"broken://user:a/secret@host/0", holdfast.ErrUnavailable, []string{"broken:…"}},
		{"broken://user:a@secret@host/0", holdfast.ErrUnavailable, []string{"broken:…"}},
		{"broken://user:#secret@host/0", holdfast.ErrUnavailable, []string{"broken:…"}},
		{"broken://user:secret@host:port with%zz spaces?password=secret", holdfast.ErrUnavailable, []string{"unreachable"}},
		{"broken://:secret", holdfast.ErrUnavailable, []string{"broken:…"}},
		{"broken://user:secret/0", holdfast.ErrUnavailable, []string{"broken:…"}},
		{"broken://:1234", holdfast.ErrUnavailable, []string{"broken:…"}},
		{"broken://user:123456", holdfast.ErrUnavailable, []string{"broken:…"}},
		{"broken://a:1,b:2/0", holdfast.ErrUnavailable, []string{"broken://a:1,b:2/0"}},
		{"user:secret@host", holdfast.ErrInvalid, nil},
		{"broken://host/0?password=secret", holdfast.ErrUnavailable, []string{`"broken://host/0"`}},
		{"broken://user:secret@host?auth=a#secret", holdfast.ErrUnavailable, []string{`"broken:…"`}},
		{"broken://secret@host/0", holdfast.ErrUnavailable, []string{"broken://xxxxx@host/0"}},
		{"broken://secret:@host/0", holdfast.ErrUnavailable, []string{"broken://xxxxx@host/0"}},
		{"secret@host:6379", holdfast.ErrInvalid, []string{"not a store URL"}},
		{"secret@host", holdfast.ErrInvalid, []string{"not a store URL"}},
	} {
		_, err := holdfast.Open(t.Context(), c.url, nil)
		if !errors.Is(err, c.is) {
			t.Errorf("Open %q: %v, want %v", c.url, err, c.is)
			continue
		}
		for _, part := range c.text {
			if !strings.Contains(err.Error(), part) {
				t.Errorf("Open %q: %v: does not contain %q", c.url, err, part)
			}
		}
		if len(c.url) > 1 && strings.Count(err.Error(), c.url) > 1 {
			t.Errorf("Open(%q) = %v, which repeats the URL", c.url, err)
		}
		if strings.Contains(err.Error(), "secret") {
			t.Errorf("Open(%q) = %v, which exposes the password", c.url, err)
		}
	}
}

func init() {
	for _, scheme := range []string{"My_Store", "echo", "valkey"} {
		holdfast.Register(scheme, func(_ context.Context, url string, _ *holdfast.Options) (*holdfast.Client, error) {
			return nil, errors.New("got <" + url + ">")
		})
	}
}

// Other modules' stores define their own syntax, and take precedence over an alias.
func TestOpenThirdPartyStore(t *testing.T) {
	for url, want := range map[string]string{
		`My_Store:a="$B";#%`: `My_Store:a="$B";#%`,
		" ECHO:Path\r\n":     "echo:Path",
		"valkey://h":         "valkey://h",
	} {
		if _, err := holdfast.Open(t.Context(), url, &holdfast.Options{NoPing: true}); err == nil || !strings.HasSuffix(err.Error(), "got <"+want+">") {
			t.Errorf("Open(%q) = %v, want the opener to get %q", url, err, want)
		}
	}
}

func TestRegisterTwicePanics(t *testing.T) {
	defer func() {
		if recover() == nil {
			t.Error("registering a scheme twice did not panic")
		}
	}()
	holdfast.Register("broken", openBroken)
}

// Open returns the same kind of client as the store's constructor.
func TestOpenMemory(t *testing.T) {
	c, err := holdfast.Open(t.Context(), "memory:", &holdfast.Options{Label: "x"})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(t.Context())
	if c.Store() != "memory" || len(c.ID()) != 36 || c.Inherit() != nil {
		t.Errorf("store %q, id %q, files %v", c.Store(), c.ID(), c.Inherit())
	}
	_, err = holdfast.Open(t.Context(), "memory:", &holdfast.Options{Timeout: -1})
	if !errors.Is(err, holdfast.ErrInvalid) {
		t.Errorf("Open with invalid options = %v, want ErrInvalid", err)
	}
}
