package agent

import (
	"net/http"
)

// A helloRequest has the program's own HOLDFAST_STORE, or only its scheme if it may have secrets.
type helloRequest struct {
	Store string `json:"store"`
}

func (helloRequest) check() *problem { return nil }

type helloReply struct {
	Version  string   `json:"version"`
	Warnings []string `json:"warnings"`
	Features []string `json:"features"`
}

// features returns what the agent has gained since v0.5.0, which refuses unknown fields.
func (a *Agent) features() []string {
	list := []string{"every", "handles", "stream"}
	if a.config.Private {
		list = append(list, "release_at_exit")
	}
	return list
}

var errOtherStore = newProblem(http.StatusConflict, "other_store", "this program's HOLDFAST_STORE names a store that its agent "+
	"does not use, because the agent started without that variable; set it before holdfast agent starts, or run the program without the agent")

func (a *Agent) hello(r *http.Request) (int, any, *problem) {
	var body helloRequest
	if p := readBody(r, &body); p != nil {
		return 0, nil, p
	}
	if body.Store != "" && a.config.Overlooks != nil && a.config.Overlooks(body.Store) {
		return 0, nil, errOtherStore
	}
	return http.StatusOK, helloReply{a.config.Version, append([]string{}, a.config.Warnings...), a.features()}, nil
}
