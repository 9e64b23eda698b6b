// Package access checks the token of a console, the sessions of browsers and the origin of forms.
package access

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/internal/usertext"
)

const (
	sessionTTL = 12 * time.Hour
	maxEnded   = 1024
)

// A Guard admits the requests that have its token or a session. It is safe for concurrent use.
//
// A session is a cookie that is signed with the token. It therefore works on all replicas of a
// service, outlasts a restart, and ends when the token changes.
type Guard struct {
	key    [sha256.Size]byte // the hash of the token
	cookie string
	site   Site

	mu    sync.Mutex
	ended []string // the latest sessions that were signed out
}

// NewGuard returns a guard for the given token.
func NewGuard(token string, site Site) *Guard {
	g := &Guard{key: sha256.Sum256([]byte(usertext.Unquote(token))), site: site}
	// Browsers share cookies among the ports of a host, so each token needs its own name.
	g.cookie = "holdfast_" + g.sign("cookie name")[:8]
	return g
}

// IsToken reports whether s is the token. Either may have the quotes of an environment
// file around it. The timing reveals nothing about the token.
func (g *Guard) IsToken(s string) bool {
	return g.matches(strings.TrimSpace(s)) || g.matches(usertext.Value(s))
}

func (g *Guard) matches(s string) bool {
	sum := sha256.Sum256([]byte(s))
	return subtle.ConstantTimeCompare(sum[:], g.key[:]) == 1
}

// Admits reports whether r has the token as a bearer token, or a valid session.
func (g *Guard) Admits(r *http.Request) bool {
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if strings.EqualFold(scheme, "Bearer") && g.IsToken(token) {
		return true
	}
	return len(g.sessions(r)) > 0
}

// SignIn starts a session. The path of r must be directly below the console's root.
func (g *Guard) SignIn(w http.ResponseWriter, r *http.Request) {
	session := strconv.FormatInt(time.Now().Add(sessionTTL).Unix(), 10) + "-" + rand.Text()
	g.setCookie(w, r, session+"."+g.sign(session), int(sessionTTL.Seconds()))
}

// SignOut ends the session of r. The path of r must be directly below the console's root.
func (g *Guard) SignOut(w http.ResponseWriter, r *http.Request) {
	sessions := g.sessions(r)
	g.mu.Lock()
	g.ended = append(g.ended, sessions...)
	g.ended = g.ended[max(len(g.ended)-maxEnded, 0):]
	g.mu.Unlock()
	g.setCookie(w, r, "", -1)
}

// sessions returns the valid sessions of r. Consoles at nested paths may each have set one.
func (g *Guard) sessions(r *http.Request) (valid []string) {
	for _, c := range r.CookiesNamed(g.cookie) {
		session, signature, _ := strings.Cut(c.Value, ".")
		seconds, _, _ := strings.Cut(session, "-")
		expiry, err := strconv.ParseInt(seconds, 10, 64)
		if err == nil && hmac.Equal([]byte(signature), []byte(g.sign(session))) && time.Now().Unix() < expiry && !g.hasEnded(session) {
			valid = append(valid, session)
		}
	}
	return valid
}

func (g *Guard) hasEnded(session string) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.Contains(g.ended, session)
}

func (g *Guard) sign(text string) string {
	mac := hmac.New(sha256.New, g.key[:])
	mac.Write([]byte(text))
	return hex.EncodeToString(mac.Sum(nil))
}

// setCookie sets no path. The browser then uses the directory of the request, which is the
// console's root even behind a proxy that rewrites paths.
func (g *Guard) setCookie(w http.ResponseWriter, r *http.Request, value string, maxAge int) {
	http.SetCookie(w, &http.Cookie{
		Name: g.cookie, Value: value, MaxAge: maxAge, HttpOnly: true,
		SameSite: http.SameSiteLaxMode, // a link in an alert must work
		Secure:   g.site.secure(r),
	})
}
