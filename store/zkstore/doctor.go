package zkstore

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
)

// Diagnose implements [driver.Store].
func (s *Store) Diagnose(ctx context.Context) ([]driver.Finding, error) {
	var findings []driver.Finding
	err := s.do(ctx, func(c *conn) error {
		if err := c.Barrier(); err != nil {
			return err
		}
		acl, _, err := c.GetACL(s.root)
		access := s.checkACL(acl)
		if err == zk.ErrNoNode {
			access, err = storeutil.NewStoreFinding(fmt.Sprintf("the path %q", s.root), s.checkCreate(c, s.root))
		}
		findings = []driver.Finding{s.checkSession(c.Timeout), s.checkEnsemble(c), access}
		return err
	})
	if err != nil {
		return nil, err
	}
	return findings, nil
}

// checkCreate tests the right to create a missing node, in a transaction that always fails.
func (s *Store) checkCreate(c *conn, node string) error {
	_, err := c.Commit(&zk.CreateRequest{Path: node, Acl: zk.WorldACL(zk.PermAll)}, &zk.CheckVersionRequest{Path: node, Version: 1})
	switch err {
	case zk.ErrNoNode:
		return s.checkCreate(c, path.Dir(node))
	case zk.ErrBadVersion, zk.ErrNodeExists:
		return nil
	case zk.ErrNoAuth, zk.ErrNoChildrenForEphemerals:
		return c.Classify(err)
	}
	return err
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
	f := storeutil.VotersFinding("ensemble", voters)
	switch {
	case err != nil:
		f.Severity, f.Found = driver.Unchecked, "the node /zookeeper/config cannot be read"
	case voters == 0 && len(s.servers) > 1:
		f.Severity, f.Found = driver.Critical, fmt.Sprintf("%s is a standalone server, but the client has %d addresses", c.Addr, len(s.servers))
		f.Risk = "Clients that connect to different servers do not exclude each other."
		f.Remedy = "List only the servers of one ensemble."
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
