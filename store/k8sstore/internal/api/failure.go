package api

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lazyregexp"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/internal/httpcall"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
	"github.com/holdfast-go/holdfast/store/k8sstore/internal/kubeconfig"
)

// ErrNotKubernetes is the error of a reply that no API server gives.
var ErrNotKubernetes = lockerr.Matching(errors.New("the reply is not from a Kubernetes API server; check the server's address and any proxy"), driver.ErrUnknown)

// startup is how long after an outage a server may not have loaded its roles.
const startup = 30 * time.Second

// A Failure is a reply other than a success. It wraps one of the errors of package driver.
type Failure struct {
	error
	status int
	kind   string // the resource that it is about, such as "leases"
	date   time.Time
	denied bool // see LacksRight
}

func (f *Failure) Unwrap() error { return f.error }

// Status returns the HTTP status of a *Failure, or else 0.
func Status(err error) int {
	if f, ok := errors.AsType[*Failure](err); ok {
		return f.status
	}
	return 0
}

// NoLease reports whether err says that a Lease is absent. A proxy's 404 does not.
func NoLease(err error) bool {
	f, ok := errors.AsType[*Failure](err)
	return ok && f.status == http.StatusNotFound && f.kind == "leases"
}

// LacksRight reports whether the server knows the user, and has denied the request.
func LacksRight(err error) bool {
	f, ok := errors.AsType[*Failure](err)
	return ok && f.denied
}

var deniedUser = lazyregexp.New(`User "(system:serviceaccount:([\w-]+):)?([\w.@:/#-]+)" cannot `)

// grantAdvice follows the server's message, which names the verb and the Lease.
func grantAdvice(message string) string {
	account := "ACCOUNT"
	switch m := deniedUser().FindStringSubmatch(message); {
	case m == nil:
	case m[1] == "":
		account = "user:" + m[3]
	case strings.Contains(message, `namespace "`+m[2]+`"`):
		account = m[3]
	default:
		account = m[2] + "/" + m[3]
	}
	return "if the namespace is right, grant that with holdfast init --print --account " + account + ", adding --lock NAME to limit it to your locks"
}

func (c *Client) explain(r *httpcall.Reply, access kubeconfig.Access) error {
	var status struct {
		Message string
		Details struct{ Kind string }
	}
	_ = json.Unmarshal(r.Body, &status) // A proxy's page has no message.
	if len(access.Token) >= 8 {
		status.Message = strings.ReplaceAll(status.Message, access.Token, "…")
	}
	message := httpcall.Text(status.Message)
	f := &Failure{error: r.Err(message), status: r.Status, kind: status.Details.Kind, date: r.Date}
	refused := driver.ErrRefused
	if at := c.outage.Load(); at != nil && time.Since(*at) < startup && c.accepted.Load() {
		refused = storeutil.ErrRefusedForNow
	}
	forbidden := func(text string) bool { return r.Status == http.StatusForbidden && strings.Contains(message, text) }
	switch {
	case r.Status == http.StatusUnauthorized && strings.HasPrefix(c.Server, "http:"):
		f.error = fmt.Errorf("%w: the server needs credentials, which are sent only over TLS; use https://", driver.ErrRefused)
	case r.Status == http.StatusUnauthorized:
		if c.accepted.Load() { // New credentials may be on their way, or the server's authenticator is down.
			refused = storeutil.ErrRefusedForNow
		}
		remedy := "log in again, or replace the token or client certificate"
		if access.OIDC {
			remedy = "the id-token has probably expired, so run kubectl to renew it"
		}
		f.error = fmt.Errorf("%w: the server does not accept the credentials; %s", refused, remedy)
	case forbidden(`"system:anonymous"`):
		f.error = fmt.Errorf("%w: the server got no credentials; give the kubeconfig's user a token, a client certificate or an exec plugin", driver.ErrRefused)
	case forbidden(" cannot "):
		f.denied = true
		f.error = fmt.Errorf("%w: %s; %s", refused, message, grantAdvice(message))
	case forbidden("exceeded quota"):
		f.error = storeutil.Full("%s; raise the ResourceQuota, or use fewer names", message)
	case forbidden("not yet ready"), r.Status == http.StatusGone: // The second is a listing that took too long.
		f.error = storeutil.Temporary("%s", message)
	case r.Status == http.StatusNotFound && f.kind == "namespaces":
		f.error = fmt.Errorf("%w: %s; correct the URL, or if no client uses the store yet, run kubectl create namespace", driver.ErrRefused, message)
	case r.Status == http.StatusNotFound && f.kind != "leases":
		f.error = fmt.Errorf("%w; the server has no Lease API, so check its address", f.error)
	}
	return f
}
