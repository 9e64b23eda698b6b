//go:build soak && unix

package clients

import (
	"fmt"
	"testing"
)

func TestPythonLocksHoweverGreenletsArePatchedIn(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ library, patch, when string }{
		"everything":          {"gevent", "monkey.patch_all()", "first"},
		"after_a_lock":        {"gevent", "monkey.patch_all()", "late"},
		"no_threads":          {"gevent", "monkey.patch_all(thread=False)", "first"},
		"as_by_grequests":     {"gevent", "monkey.patch_all(thread=False, select=False)", "late"},
		"no_sockets":          {"gevent", "monkey.patch_all(socket=False, time=False)", "first"},
		"only_sockets":        {"gevent", "monkey.patch_socket()", "first"},
		"nothing":             {"gevent", "None", "first"},
		"eventlet":            {"eventlet", "monkey.monkey_patch()", "first"},
		"eventlet_no_threads": {"eventlet", "monkey.monkey_patch(thread=False)", "first"},
	} {
		for agent, wrapper := range map[string]string{"private": "", "shared": "holdfast agent -- "} {
			t.Run(name+"/"+agent, func(t *testing.T) {
				const script = `%spython3 -W ignore "$ROOT/test/clients/testdata/greenlets.py" %s '%s' %s`
				if out := newPythonSite(t, "sqlite").run(fmt.Sprintf(script, wrapper, c.library, c.patch, c.when)); out != "" {
					t.Errorf("unexpected output:\n%s", out)
				}
			})
		}
	}
}
