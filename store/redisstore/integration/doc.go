// Package integration contains the black-box tests of package redisstore. They run
// against real Redis servers, clusters and Sentinel groups, which package redistest
// starts.
//
// The tests use three fixtures:
//
//   - testEnv is a server with a key prefix and a layout.
//   - clusterEnv adds the other nodes of a cluster.
//   - faultEnv adds a proxy that delays, drops and replays one client's traffic.
//
// Tests that are slow or depend on real time have the build tag soak.
package integration
