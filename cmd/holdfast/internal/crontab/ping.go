package crontab

import (
	"errors"
	"os"
	"strings"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/ping"
)

var errUnsetInPing = errors.New("a variable in --ping is empty; set it in the environment of holdfast cron, or before this line")

var errPingOnEach = errors.New("with --each or @reboot, one replica's success would hide another's failure from the monitor; use --on-failure in place of --ping")

// parsePing expands the variables in the value of --ping, which keep the URL out of the file.
func (p *parser) parsePing(text string) (*ping.URL, error) {
	var unset, hasDefault bool
	text = os.Expand(text, func(name string) string {
		value, _ := p.lookupEnv(name)
		unset = unset || value == ""
		hasDefault = hasDefault || strings.ContainsAny(name, ":-")
		return value
	})
	switch {
	case hasDefault:
		return nil, errors.New("--ping expands only $NAME and ${NAME}; remove the default, and set the variable")
	case !unset:
		return ping.Parse(text)
	case p.Store == "": // --check often runs without the daemon's secrets.
		p.warnf("%v", errUnsetInPing)
		return nil, nil
	}
	return nil, errUnsetInPing
}
