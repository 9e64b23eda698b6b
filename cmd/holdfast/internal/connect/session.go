package connect

import (
	"net/url"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/internal/usertext"
)

// withSessionTimeout adds a session timeout to a URL that can have one but has none. The
// session decides how long the lock of a dead run lasts, which is the purpose of --ttl.
func withSessionTimeout(raw string, timeout time.Duration) string {
	param := storeurl.Lookup(raw).SessionParam
	if timeout == 0 || param == "" {
		return raw
	}
	if u, err := storeurl.ParseServer(raw); err != nil || u.Has(param) {
		return raw
	}
	base, query, _ := strings.Cut(usertext.Clean(raw), "?")
	return base + "?" + strings.TrimSuffix(param+"="+url.QueryEscape(timeout.String())+"&"+query, "&")
}
