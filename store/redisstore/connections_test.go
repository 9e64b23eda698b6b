package redisstore_test

import (
	"errors"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func TestConnectionsCountsClientsIfTheServerTells(t *testing.T) {
	t.Parallel()
	if !redistest.AtLeast(6, 2) {
		t.Skip("not applicable: INFO has no maxclients")
	}
	s := redistest.Start(t, redistest.Spec{})
	s.Do("CONFIG", "SET", "maxclients", 50)
	c, err := holdfast.Open(t.Context(), s.URL(), &holdfast.Options{Timeout: testutil.Timeout})
	servertest.Check(t, err)
	defer c.Close(t.Context())
	if n, err := admin.Of(c).Connections(t.Context()); err != nil || n.Used < 1 || n.Limit != 50 || n.PerHolder != 2 {
		t.Errorf("Connections returned %+v, %v", n, err)
	}
	s.Do("ACL", "SETUSER", "default", "-info")
	if n, err := admin.Of(c).Connections(t.Context()); err != nil || n != (driver.Connections{}) {
		t.Errorf("without INFO, Connections returned %+v, %v", n, err)
	}
	s.Do("CONFIG", "SET", "maxclients", 1)
	testutil.Eventually(t, "the full server is recognized", func() bool {
		_, err := holdfast.Open(t.Context(), s.URL(), &holdfast.Options{Timeout: 300 * time.Millisecond})
		return errors.Is(err, lockerr.ErrConnectionLimit)
	})
}
