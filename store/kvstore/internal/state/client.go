package state

import (
	"slices"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/ownerid"
)

// A Client describes the process behind holds or tickets.
type Client struct {
	Host    string `json:"host,omitempty"`
	PID     int    `json:"pid,omitempty"`
	Program string `json:"program,omitempty"`
	Label   string `json:"label,omitempty"`
	Started Time   `json:"started,omitempty"` // on its own clock
}

// ClientOf returns what is known about an owner's client.
func (r *Record) ClientOf(owner string) driver.ClientInfo {
	c, ok := r.Clients[ownerid.Client(owner)]
	if !ok {
		return driver.ClientInfo{}
	}
	return driver.ClientInfo{ID: ownerid.Client(owner), Host: c.Host, PID: c.PID, Program: c.Program, Label: c.Label, Started: c.Started.Time()}
}

// updateClients keeps exactly the clients that have entries.
func (r *Record) updateClients(self driver.ClientInfo) {
	clients := map[string]Client{}
	for _, e := range slices.Concat(r.Holds, r.Tickets) {
		if id := ownerid.Client(e.Owner); id == self.ID {
			clients[id] = Client{self.Host, self.PID, self.Program, self.Label, TimeOf(self.Started)}
		} else if c, ok := r.Clients[id]; ok {
			clients[id] = c
		}
	}
	r.Clients = clients
}
