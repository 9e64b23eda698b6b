package agent

import (
	"net/http"
)

// A helloRequest has nothing that the agent uses. The clients of v0.10.0 send Store, and would be
// refused for an unknown field without it.
type helloRequest struct {
	Store string `json:"store"`
}

func (helloRequest) check() *problem { return nil }

type helloReply struct {
	Version  string   `json:"version"`
	Warnings []string `json:"warnings"`
	Features []string `json:"features"`
}

func (a *Agent) hello(r *http.Request) (int, any, *problem) {
	var body helloRequest
	if p := readBody(r, &body); p != nil {
		return 0, nil, p
	}
	features := []string{"ahead", "every", "handles", "label", "stall", "stream"} // what clients may ask for
	if a.config.Private {
		features = append(features, "release_at_exit")
	}
	return http.StatusOK, helloReply{a.config.Version, append([]string{}, a.config.Warnings...), features}, nil
}
