// Package versions is a module whose go.mod selects the dependencies of all builds in a clone,
// through go.work. Holdfast's own go.mod has old versions, because it raises those of every
// program that requires it.
package versions

// The tool line in go.mod keeps the command's dependencies, and these imports keep the others.
import (
	_ "github.com/holdfast-go/holdfast/monitor/otelmonitor"
	_ "github.com/holdfast-go/holdfast/monitor/prommonitor"
	_ "github.com/holdfast-go/holdfast/scheduler/cronlock"
	_ "github.com/holdfast-go/holdfast/scheduler/gocronlock"
)
