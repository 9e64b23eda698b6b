package redisurl

import (
	"strings"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/storeurl"
)

// checkForeign handles a parameter that is none of the known ones. It accepts one that
// only repeats what the scheme says, and otherwise names the equivalent if there is one.
func (s scheme) checkForeign(v storeurl.Param, known []string) error {
	name := strings.ToLower(strings.ReplaceAll(v.Name, "_", ""))
	switch name {
	case "ssl", "tls":
		switch on, err := v.Bool(); {
		case err != nil || on == s.tls:
			return err
		case on:
			return s.requireTLS(v.Name)
		}
		return lockerr.Invalid("parameter %s contradicts the scheme, which uses TLS; remove the parameter", v.Name)
	case "sslcertreqs", "verifypeer", "rejectunauthorized":
		switch strings.ToLower(v.Value) {
		case "required", "cert_required", "full", "true", "1":
			return s.requireTLS(v.Name)
		case "none", "cert_none", "false", "0":
			return lockerr.Invalid("parameter %s belongs to another client; to accept any certificate, use tls_insecure=true with a TLS scheme such as rediss://", v.Name)
		}
	}
	return v.Unknown(known...)
}
