package agent

import (
	"errors"
	"net/http"

	"github.com/holdfast-go/holdfast"
)

type holdersReply struct {
	Holders []holder `json:"holders"`
}

// A holder has only a kind if another library holds the lock.
type holder struct {
	Kind    string `json:"kind"`
	Host    string `json:"host"`
	PID     int    `json:"pid"`
	Program string `json:"program"`
	Label   string `json:"label"`
}

// holderIn returns the process that err names as a lock's holder, or nil.
func holderIn(err error) *holder {
	held, ok := errors.AsType[*holdfast.HeldError](err)
	if !ok || held.PID == 0 {
		return nil
	}
	return &holder{held.Kind, held.Host, held.PID, held.Program, held.Label}
}

func (a *Agent) holders(r *http.Request) (int, any, *problem) {
	locks, err := a.config.Locks()
	if err != nil {
		return 0, nil, problemOf(err)
	}
	found, err := locks.HoldersOf(r.Context(), r.URL.Query().Get("name"))
	if err != nil {
		return 0, nil, problemOf(err)
	}
	reply := holdersReply{[]holder{}}
	for _, h := range found {
		reply.Holders = append(reply.Holders, holder{h.Kind, h.Host, h.PID, h.Program, h.Label})
	}
	return http.StatusOK, reply, nil
}
