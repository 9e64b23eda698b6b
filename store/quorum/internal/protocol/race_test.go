//go:build race

package protocol

// raceSlowdown shortens the simulation under the race detector, which slows it by
// about this factor and can find nothing in its single goroutine.
const raceSlowdown = 40
