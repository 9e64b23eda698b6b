package redisurl

import (
	"context"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/internal/urlfile"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
)

// A login authenticates new connections. go-redis sends the first candidate for the
// password with HELLO and, if that is refused, with AUTH. As a dial.Hook, a login then
// tries the other candidates.
type login struct {
	user     string
	password *urlfile.Password // nil if there is none
}

// current is a redis.Options.CredentialsProvider.
func (l login) current() (user, password string) {
	if l.password == nil {
		return "", ""
	}
	return l.user, l.password.Candidates()[0]
}

// install adds l to the hooks of c.
func (l login) install(c *redis.Client) {
	if l.password != nil {
		c.AddHook(dial.Hook(l.process))
	}
}

func (l login) process(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
	if cmd.Name() == "auth" {
		return l.auth(ctx, next)
	}
	err := next(ctx, cmd)
	if args := cmd.Args(); err == nil && cmd.Name() == "hello" && len(args) >= 5 { // HELLO 2 AUTH USER PASSWORD
		password, _ := args[4].(string)
		l.password.Accepted(password)
	}
	return err
}

// auth sends AUTH with each candidate until the server accepts one. If none works, it
// returns the first refusal.
func (l login) auth(ctx context.Context, send redis.ProcessHook) (first error) {
	for _, password := range l.password.Candidates() {
		args := []any{"auth", l.user, password}
		if l.user == "" {
			args = []any{"auth", password}
		}
		err := send(ctx, redis.NewStatusCmd(ctx, args...))
		switch {
		case err == nil:
			l.password.Accepted(password)
			return nil
		case !rediserr.IsReply(err): // The candidate may be right, so this is no refusal.
			return err
		case first == nil:
			first = err
		}
	}
	return first
}

// onConnect authenticates to a sentinel, for which go-redis has neither a credentials
// provider nor hooks.
func (l login) onConnect(ctx context.Context, conn *redis.Conn) error {
	if l.password == nil {
		return nil
	}
	err := l.auth(ctx, conn.Process)
	if redis.HasErrorPrefix(err, "AUTH <password> called without any password") {
		return nil // Servers, which get the password with HELLO, ignore a needless one too.
	}
	return err
}
