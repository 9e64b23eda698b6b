package protocol

import "github.com/holdfast-go/holdfast/internal/count"

// Majority returns the least number of nodes that is more than half of them.
func Majority(nodes int) int { return nodes/2 + 1 }

// Confirmed reports whether a majority has confirmed an operation. There is an outcome for each
// node, and only nil counts: a node that was not asked, or has not replied, has confirmed nothing.
func Confirmed(outcomes []error) bool {
	return Most(outcomes, func(err error) bool { return err == nil })
}

// Most reports whether ok holds for a majority of the nodes.
func Most[T any](nodes []T, ok func(T) bool) bool {
	return count.Func(nodes, ok) >= Majority(len(nodes))
}
