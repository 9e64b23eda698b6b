// Package clients tests holdfast agent with the Python and Node clients, as real processes.
package clients
