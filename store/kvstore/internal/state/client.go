package state

import (
	"slices"
	"strings"

	"github.com/holdfast-go/holdfast/driver"
)

// A Client describes the process behind holds or tickets.
type Client struct {
	Host    string `json:"host,omitempty"`
	PID     int    `json:"pid,omitempty"`
	Program string `json:"program,omitempty"`
	Label   string `json:"label,omitempty"`
	Started Time   `json:"started,omitempty"` // on its own clock
}

func clientID(owner string) string {
	id, _, _ := strings.Cut(owner, ":")
	return id
}

// ClientOf returns what is known about an owner's client.
func (r *Record) ClientOf(owner string) driver.ClientInfo {
	c, ok := r.Clients[clientID(owner)]
	if !ok {
		return driver.ClientInfo{}
	}
	return driver.ClientInfo{ID: clientID(owner), Host: c.Host, PID: c.PID, Program: c.Program, Label: c.Label, Started: c.Started.Time()}
}

// updateClients keeps exactly the clients that have entries.
func (r *Record) updateClients(self driver.ClientInfo) {
	clients := map[string]Client{}
	for _, e := range slices.Concat(r.Holds, r.Tickets) {
		if id := clientID(e.Owner); id == self.ID {
			clients[id] = Client{self.Host, self.PID, self.Program, self.Label, TimeOf(self.Started)}
		} else if c, ok := r.Clients[id]; ok {
			clients[id] = c
		}
	}
	r.Clients = clients
}
