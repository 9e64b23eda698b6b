// Package contention has many processes compete for one name on the stores that use
// conditional writes, where each client's write can make another's fail:
//
//	go test -tags soak -v -run '/^s3' ./test/contention
package contention
