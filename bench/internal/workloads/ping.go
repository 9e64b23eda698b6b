package workloads

import (
	"io"
	"net"
	"time"

	"github.com/holdfast-go/holdfast/bench/internal/contestants"
)

// ping measures the real round trip to Redis, without a client library.
var ping = Workload{
	Name: "ping", Title: "round trip",
	Columns: []Column{{"p50", "median round trip, µs"}, {"p99", "p99 round trip, µs"}},
	measure: func(t *trial) Values {
		conn, err := net.Dial("tcp", contestants.Hosts(t.url)[0])
		t.check(err)
		defer conn.Close()
		end := time.Now().Add(t.Duration)
		t.check(conn.SetDeadline(end.Add(contestants.Patience)))
		var samples []time.Duration
		for began := time.Now(); len(samples) == 0 || began.Before(end); began = time.Now() {
			if _, err = io.WriteString(conn, "PING\r\n"); err == nil {
				_, err = io.CopyN(io.Discard, conn, int64(len("+PONG\r\n")))
			}
			samples = append(samples, time.Since(began))
			t.check(err)
		}
		return Values{"p50": Micros(Quantile(samples, 0.5)), "p99": Micros(Quantile(samples, 0.99))}
	},
}
