package mongotest

import (
	"context"
	"fmt"
	"net/url"
	"testing"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// URL returns the store URL of a new database, with the password and the TLS files. It asks
// for a direct connection, so that clients stay with a proxy that replaces Addr.
func (s *Server) URL(testing.TB) string {
	u := url.URL{Scheme: "mongodb", Host: s.addr, Path: "/" + servertest.Name(), RawQuery: "directConnection=true"}
	if s.options.TLS {
		u.RawQuery += "&" + url.Values{"tls": {"true"}, "tls_ca": {s.CAFile()}, "tls_cert": {s.CertFile()}, "tls_key": {s.KeyFile()}}.Encode()
	}
	if s.options.Password != "" {
		u.User = url.UserPassword(User, s.options.Password)
		u.RawQuery += "&authSource=admin"
	}
	return u.String()
}

// Client returns a client of this server, as root if the server has a password. It is
// closed when the test ends.
func (s *Server) Client(tb testing.TB, extra ...*options.ClientOptions) *mongo.Client {
	tb.Helper()
	login := options.Client()
	if s.options.Password != "" {
		login.SetAuth(options.Credential{Username: "root", Password: s.options.Password})
	}
	c := s.connect(append(extra, login)...)
	tb.Cleanup(func() { disconnect(c) })
	return c
}

// Admin runs a command in the database admin, and returns its reply.
func (s *Server) Admin(name string, value any, args bson.M) bson.Raw {
	s.tb.Helper()
	reply, err := runAndClose(s.Client(s.tb), testutil.Timeout, command(name, value, args))
	servertest.Check(s.tb, err)
	return reply
}

func command(name string, value any, args bson.M) bson.D {
	cmd := bson.D{{Key: name, Value: value}}
	for key, value := range args {
		cmd = append(cmd, bson.E{Key: key, Value: value})
	}
	return cmd
}

func (s *Server) connect(extra ...*options.ClientOptions) *mongo.Client {
	o := options.Client().SetHosts([]string{s.addr}).SetDirect(true).SetServerMonitoringMode(options.ServerMonitoringModePoll)
	if s.options.TLS {
		config, err := s.TLSConfig()
		servertest.Check(s.tb, err)
		o.SetTLSConfig(config)
	}
	c, err := mongo.Connect(append([]*options.ClientOptions{o}, extra...)...)
	servertest.Check(s.tb, err)
	return c
}

// disconnect does not wait for the server, which may be gone.
func disconnect(c *mongo.Client) {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	_ = c.Disconnect(ctx)
}

func runAndClose(c *mongo.Client, limit time.Duration, cmd bson.D) (bson.Raw, error) {
	defer disconnect(c)
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	return c.Database("admin").RunCommand(ctx, cmd).Raw()
}

func (s *Server) runAnonymously(cmd bson.D) (bson.Raw, error) {
	return runAndClose(s.connect(), testutil.Timeout, cmd)
}

// These fields of the reply to hello give a server's role.
const primary, secondary = "isWritablePrimary", "secondary"

// is returns nil if the server has one of the roles. It soon gives up on a frozen server.
func (s *Server) is(roles ...string) error {
	reply, err := runAndClose(s.connect(), time.Second, command("hello", 1, nil))
	if err != nil {
		return err
	}
	for _, role := range roles {
		if yes, _ := reply.Lookup(role).BooleanOK(); yes {
			return nil
		}
	}
	return fmt.Errorf("the server reports none of %v", roles)
}
