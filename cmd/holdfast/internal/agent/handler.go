package agent

import (
	"cmp"
	"context"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast"
)

// An endpoint returns the status and the body of its reply, or else a problem.
type endpoint func(*Agent, *http.Request) (status int, body any, p *problem)

var routes = map[string]endpoint{
	"PUT /v1/leases/{id}":         single("acquire", pollLimit),
	"POST /v1/leases/{id}/renew":  single("renew", 0),
	"POST /v1/leases/{id}/stall":  single("stall", 0),
	"POST /v1/leases/{id}/detach": single("detach", pollLimit),
	"PUT /v1/leases/{id}/adopt":   single("adopt", pollLimit),
	"DELETE /v1/leases/{id}":      single("release", releaseLimit),
	"GET /v1/leader":              (*Agent).leader,
	"GET /v1/holders":             (*Agent).holders,
	"POST /v1/batch":              (*Agent).batch,
	"POST /v1/poll":               (*Agent).poll,
	"POST /v1/hello":              (*Agent).hello,
}

// Handler returns the HTTP API, which requires the given bearer token.
func (a *Agent) Handler(token string) http.Handler {
	mux := http.NewServeMux()
	for pattern, serve := range routes {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			result := resultOf(serve(a, r))
			if g, ok := result.Body.(*grant); ok {
				g.ID = r.PathValue("id")
			}
			reply(w, result.Status, result.Body)
		})
	}
	mux.HandleFunc(streamRoute, a.upgrade)
	mux.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) { reply(w, errNoRoute.status, errNoRoute) })
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		scheme, given, _ := strings.Cut(r.Header.Get("Authorization"), " ")
		if !strings.EqualFold(scheme, "Bearer") || subtle.ConstantTimeCompare([]byte(given), []byte(token)) != 1 {
			w.Header().Set("WWW-Authenticate", "Bearer")
			reply(w, errToken.status, errToken)
			return
		}
		mux.ServeHTTP(w, r)
	})
}

func reply(w http.ResponseWriter, status int, body any) {
	if body == nil || status == http.StatusNoContent {
		w.WriteHeader(status)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // The caller repeats a request whose reply is lost.
}

// single returns the endpoint for a request that is one operation, and waits for at most patience.
// It has no caller that polls, so nothing is postponed.
func single(op string, patience time.Duration) endpoint {
	return func(a *Agent, r *http.Request) (int, any, *problem) {
		id := r.PathValue("id")
		text, p := readText(r, maxBodyBytes)
		if string(text) == "null" { // Only in a batch does this stand for no body.
			p = errNoObject
		}
		if p := cmp.Or(checkID("ID", id), p); p != nil {
			return 0, nil, p
		}
		return a.perform(r.Context(), &batch{}, operation{Op: op, ID: id, Body: text}, patience)
	}
}

// released returns the reply to a release, given how the lease has ended.
func released(p *problem) (int, any, *problem) {
	switch {
	case p.Code != codeReleased:
		return 0, nil, p
	case len(p.Warnings) > 0:
		return http.StatusNoContent, warningsReply{p.Warnings}, nil // Only a batch can carry this body.
	}
	return http.StatusNoContent, nil, nil
}

// A warningsReply is the body of a reply that has nothing else to say.
type warningsReply struct {
	Warnings []string `json:"warnings"`
}

// asGone returns the reply for an ID that has ended, which includes one whose PUT was refused.
func asGone(p *problem) *problem {
	if p.status == http.StatusGone {
		return p
	}
	return newProblem(http.StatusGone, p.Code, p.Message)
}

// leaderLimit is how long a request waits for another leader.
const leaderLimit = 20 * time.Second

// A leaderReply has the token 0 if there is no leader.
type leaderReply struct {
	Token int64  `json:"token,string"`
	Value string `json:"value"`
}

func (a *Agent) leader(r *http.Request) (int, any, *problem) {
	locks, err := a.config.Locks()
	if err != nil {
		return 0, nil, problemOf(err)
	}
	query := r.URL.Query()
	election := locks.Election(query.Get("name"), nil)
	if query.Has("token") {
		known, err := strconv.ParseInt(query.Get("token"), 10, 64)
		if err != nil {
			return 0, nil, invalid("token is not a number; use the token of the last reply")
		}
		ctx, cancel := context.WithTimeout(r.Context(), leaderLimit)
		defer cancel()
		defer context.AfterFunc(a.accepting, cancel)()
		for l, err := range election.Observe(ctx) {
			if err == nil && l.Token != known {
				return http.StatusOK, leaderReply{l.Token, l.Value}, nil
			}
		}
		if a.accepting.Err() != nil {
			return 0, nil, errStopping
		}
	}
	// After a wait, this read tells an unchanged leader from an outage.
	l, err := election.Leader(r.Context())
	if err != nil && !errors.Is(err, holdfast.ErrNotHeld) {
		return 0, nil, problemOf(err)
	}
	return http.StatusOK, leaderReply{l.Token, l.Value}, nil
}
