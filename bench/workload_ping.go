package main

import (
	"io"
	"net"
	"time"
)

// ping measures the real round trip to Redis, without a client library.
var ping = workload{
	name: "ping", title: "round trip",
	columns: []column{{"p50", "median round trip, µs"}, {"p99", "p99 round trip, µs"}},
	measure: func(t *trial) values {
		conn, err := net.Dial("tcp", hosts(t.url)[0])
		t.check(err)
		defer conn.Close()
		end := time.Now().Add(t.duration)
		t.check(conn.SetDeadline(end.Add(patience)))
		var samples []time.Duration
		for began := time.Now(); len(samples) == 0 || began.Before(end); began = time.Now() {
			if _, err = io.WriteString(conn, "PING\r\n"); err == nil {
				_, err = io.CopyN(io.Discard, conn, int64(len("+PONG\r\n")))
			}
			samples = append(samples, time.Since(began))
			t.check(err)
		}
		return values{"p50": micros(quantile(samples, 0.5)), "p99": micros(quantile(samples, 0.99))}
	},
}
