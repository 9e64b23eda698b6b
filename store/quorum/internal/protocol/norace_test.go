//go:build !race

package protocol

const raceSlowdown = 1
