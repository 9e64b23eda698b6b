package mysqlstore

import (
	"fmt"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/backendtest"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
)

func openClient(t *testing.T, url string) *holdfast.Client {
	c, err := holdfast.Open(t.Context(), url, &holdfast.Options{Timeout: testutil.Timeout})
	check(t, err)
	t.Cleanup(func() { c.Close(t.Context()) })
	return c
}

// newSite returns tables whose user has only the rights from holdfast init --print, and its URL.
func newSite(t *testing.T) (backendtest.Site, string) {
	s, name := mysqltest.Shared(t), servertest.Name()
	s.Exec(t, fmt.Sprintf("CREATE DATABASE %s; CREATE USER %[1]s IDENTIFIED BY 's3cret'", name))
	url := fmt.Sprintf("mysql://%s:s3cret@%s/%[1]s", name, s.Addr())
	script, err := Schema(url)
	check(t, err)
	s.Exec(t, script)
	return backendtest.Site{
		Open:    func() *holdfast.Client { return openClient(t, url) },
		Exec:    func(statements string) { mysqltest.Exec(t, s.AdminURL()+name, statements) },
		Foreign: "request = request + 1", Soon: "UNIX_TIMESTAMP(NOW(6)) * 1000000 + 2500000",
	}, url
}

func TestFailoverAdmitsNoSecondHolder(t *testing.T) {
	t.Parallel()
	backendtest.Failovers(t, func(t *testing.T) backendtest.Site {
		s, _ := newSite(t)
		return s
	})
}
