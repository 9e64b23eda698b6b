package rediserr

import (
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/driver"
)

// These replies include those of server versions that the tests do not install.
func TestReplyTexts(t *testing.T) {
	const redis62Prefix = "ERR Error running script (call to f_8f55ae4a3be429c6d38c5d5db3e80edf89197b64): @user_script:41: "
	type errs = []error
	for text, c := range map[string]struct {
		kinds    errs
		contains string
	}{
		redis62Prefix + "@user_script: 41: -OOM command not allowed when used memory > 'maxmemory'. ":                    {errs{driver.ErrRefused, driver.ErrTemporary}, "raise the server's maxmemory"},
		redis62Prefix + "@user_script: 41: -READONLY You can't write against a read only replica. ":                      {errs{driver.ErrRefused, driver.ErrTemporary}, "connect to its master"},
		redis62Prefix + "@user_script: 41: -MISCONF Redis is configured to save RDB snapshots, but it is currently not ": {errs{driver.ErrRefused, driver.ErrTemporary}, "disk space"},
		redis62Prefix + "@user_script: 41: -NOREPLICAS Not enough good replicas to write. ":                              {errs{driver.ErrRefused, driver.ErrTemporary}, "start the replicas"},
		redis62Prefix + "Script killed by user with SCRIPT KILL... ":                                                     {errs{driver.ErrRefused, driver.ErrTemporary}, "SCRIPT KILL"},
		redis62Prefix + "The user executing the script can't run this command or subcommand ":                            {errs{driver.ErrRefused}, "docs/stores/redis.md"},
		redis62Prefix + "@user_script: 41: -NOPERM The user executing the script can't access at least one of the keys ": {errs{driver.ErrRefused}, "docs/stores/redis.md"},
		redis62Prefix + "WRONGTYPE Operation against a key holding the wrong kind of value ":                             {errs{driver.ErrKind}, "another name"},
		redis62Prefix + "user_script:41: attempt to compare nil with number ":                                            {errs{driver.ErrUnknown}, "attempt to compare"},

		"TRYAGAIN Multiple keys request during rehashing of slot":                      {errs{driver.ErrRefused, driver.ErrTemporary}, "wait"},
		"MOVED 3999 127.0.0.1:6381":                                                    {errs{driver.ErrRefused}, "Redis Cluster"},
		"ASK 3999 127.0.0.1:6381":                                                      {errs{driver.ErrRefused}, "Redis Cluster"},
		"ERR This instance has cluster support disabled":                               {errs{driver.ErrRefused}, "use redis://"},
		"DENIED Redis is running in protected mode because protected mode is enabled":  {errs{driver.ErrRefused}, "set a password"},
		"ERR an unlisted error":                                                        {errs{driver.ErrRefused}, "unlisted error"},
		"OOMPH is another word":                                                        {errs{driver.ErrRefused}, "another word"},
		"ERR unknown command `AUTH`, with args beginning with: `ann`, `s3cr3t`, ":      {errs{driver.ErrRefused}, "unknown command `AUTH`; check"},
		"ERR unknown command 'HELLO', with args beginning with: '3' 'AUTH' 's3cr3t' ":  {errs{driver.ErrRefused}, "unknown command 'HELLO'; check"},
		"ERR unknown command `EVAL`, with args beginning with: `-OOM `, ` -READONLY `": {errs{driver.ErrRefused}, "renamed"},
	} {
		err := classifyReply(text, FromURL)
		for _, kind := range []error{driver.ErrRefused, driver.ErrTemporary, driver.ErrKind, driver.ErrUnknown} {
			if errors.Is(err, kind) != slices.Contains(c.kinds, kind) {
				t.Errorf("classifyReply(%q) = %v, want %v", text, err, c.kinds)
			}
		}
		if !strings.Contains(err.Error(), c.contains) || strings.Contains(err.Error(), "s3cr3t") {
			t.Errorf("classifyReply(%q) = %v, want %q", text, err, c.contains)
		}
	}
}

func TestIsCrossSlot(t *testing.T) {
	for text, want := range map[string]bool{
		"CROSSSLOT Keys in request don't hash to the same slot":             true,
		"ERR CROSSSLOT Keys in request don't hash to the same slot":         true,
		"ERR eval/evalsha command keys must be in same slot":                true,
		"ERR unknown command 'eval', with args beginning with: CROSSSLOT x": false,
	} {
		if err := classifyReply(text, FromURL); IsCrossSlot(errors.New(text)) != want || IsCrossSlot(err) != want || strings.Contains(err.Error(), "hash tag") != want {
			t.Errorf("%q gives %v; want IsCrossSlot and its remedy = %v", text, err, want)
		}
	}
}

func TestRepliesAreDocumented(t *testing.T) {
	doc, err := os.ReadFile("README.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range slices.Concat(knownReplies, uncertainReplies) {
		if !strings.Contains(string(doc), "`"+strings.TrimSpace(r.prefix)) {
			t.Errorf("README.md has no row for %q", r.prefix)
		}
	}
}
