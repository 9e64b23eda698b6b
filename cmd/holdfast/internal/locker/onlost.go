package locker

import "errors"

// OnLost is the value of --on-lost.
type OnLost string

// Type implements pflag.Value.
func (o *OnLost) Type() string { return "kill|warn" }

func (o *OnLost) String() string { return string(*o) }

// Set implements pflag.Value.
func (o *OnLost) Set(s string) error {
	if s != "kill" && s != "warn" {
		return errors.New("expected kill or warn")
	}
	*o = OnLost(s)
	return nil
}
