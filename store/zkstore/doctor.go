package zkstore

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/driver"
)

// Diagnose implements [driver.Doctor].
func (s *Store) Diagnose(ctx context.Context) ([]driver.Finding, error) {
	var findings []driver.Finding
	err := s.do(ctx, func(c *conn) error {
		if err := c.barrier(); err != nil {
			return err
		}
		acl, _, err := c.GetACL(s.root)
		access := s.checkACL(acl)
		if err == zk.ErrNoNode {
			access = driver.Finding{
				Check: driver.ProbeCheck, Severity: driver.Unchecked, Found: fmt.Sprintf("the path %q does not exist yet", s.root),
				Remedy: "Check the path. The first lock or holdfast init creates it.",
			}
		}
		findings = []driver.Finding{s.checkSession(c.timeout), s.checkEnsemble(c), access}
		return ignore(err, zk.ErrNoNode)
	})
	if err != nil {
		return nil, err
	}
	return findings, nil
}

func (s *Store) checkSession(granted time.Duration) driver.Finding {
	f := driver.Finding{Check: "session", Severity: driver.Fine, Found: fmt.Sprintf("the session timeout is %v", granted)}
	wanted := s.sessionTimeout.Truncate(time.Millisecond)
	if granted == wanted {
		return f
	}
	f.Severity, f.Found = driver.Warning, fmt.Sprintf("the server changed the session timeout from %v to %v", wanted, granted)
	if granted > wanted {
		f.Risk = "The locks of a crashed client stay held for longer than requested."
		f.Remedy = fmt.Sprintf("Request at least %v, or lower tickTime. Keep minSessionTimeout at two ticks or more.", granted)
		return f
	}
	f.Risk = "Locks are lost in a shorter outage than requested."
	f.Remedy = fmt.Sprintf("Request at most %v, or raise the limit on every server.", granted)
	f.Settings = []driver.Setting{{Where: "zoo.cfg", Line: fmt.Sprintf("maxSessionTimeout=%d", wanted.Milliseconds())}}
	return f
}

func (s *Store) checkEnsemble(c *conn) driver.Finding {
	data, _, err := c.Get("/zookeeper/config")
	voters := strings.Count(string(data), ":participant")
	f := driver.Finding{Check: "ensemble", Severity: driver.Fine, Found: fmt.Sprintf("the ensemble has %d voting servers", voters)}
	switch {
	case err != nil:
		f.Severity, f.Found = driver.Unchecked, "the node /zookeeper/config cannot be read"
	case voters == 0 && len(s.servers) > 1:
		f.Severity, f.Found = driver.Critical, fmt.Sprintf("%s is a standalone server, but the client has %d addresses", c.addr, len(s.servers))
		f.Risk = "Clients that connect to different servers do not exclude each other."
		f.Remedy = "List only the servers of one ensemble."
	case voters < 3:
		if f.Severity = driver.Warning; voters < 2 {
			f.Found = "the ensemble has one server"
		}
		f.Risk = "While one server is down, no lock can be acquired or renewed."
		f.Remedy = "Run three or five servers."
	}
	return f
}

func (s *Store) checkACL(acl []zk.ACL) driver.Finding {
	f := driver.Finding{Check: "acl", Severity: driver.Fine, Found: fmt.Sprintf("an ACL restricts changes to %q", s.root)}
	if slices.ContainsFunc(acl, func(a zk.ACL) bool { return a.Scheme == "world" && a.Perms&^zk.PermRead != 0 }) {
		f.Found = fmt.Sprintf("every client may change %q", s.root)
		if s.user != "" {
			f.Severity, f.Risk = driver.Warning, "The password protects nothing: any client can take or delete locks."
			f.Remedy = "Restrict the path to the users who share its locks."
			f.Settings = []driver.Setting{{Where: "zkCli.sh, after addauth", Line: fmt.Sprintf("setAcl -R %q auth::cdrwa", s.root)}}
		}
	}
	return f
}
