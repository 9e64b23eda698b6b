package agent

import (
	"net/http"
)

// A helloRequest has the program's own HOLDFAST_STORE, or only its scheme if it may have secrets.
// Clients send it for an agent of v0.9.0, which can start without a store. This agent ignores it.
type helloRequest struct {
	Store string `json:"store"`
}

func (helloRequest) check() *problem { return nil }

type helloReply struct {
	Version  string   `json:"version"`
	Warnings []string `json:"warnings"`
	Features []string `json:"features"`
}

// features returns what clients may ask for. Those of v0.9.0 look for every, handles, stream and
// release_at_exit.
func (a *Agent) features() []string {
	list := []string{"every", "handles", "label", "stall", "stream"}
	if a.config.Private {
		list = append(list, "release_at_exit")
	}
	return list
}

func (a *Agent) hello(r *http.Request) (int, any, *problem) {
	var body helloRequest
	if p := readBody(r, &body); p != nil {
		return 0, nil, p
	}
	return http.StatusOK, helloReply{a.config.Version, append([]string{}, a.config.Warnings...), a.features()}, nil
}
