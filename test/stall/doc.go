// Package stall measures how long a free lock stays unused when the processes that wait for
// it are stopped or killed. It runs on every store that limits that time:
//
//	go test -tags soak -v -run 'TestFailedWaiters/etcd/frozen' ./test/stall
package stall
