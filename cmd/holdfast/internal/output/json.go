package output

import (
	"encoding/json"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
)

// NewHolds converts hs, which is sorted by name, for JSON.
func NewHolds(hs []holdfast.Holder) []lockjson.Hold {
	holds, now := make([]lockjson.Hold, 0, len(hs)), time.Now()
	for _, group := range GroupShared(hs) {
		usage := lockjson.UsageOf(group)
		for _, h := range group {
			hold := lockjson.NewHold(h, now)
			hold.Usage = usage
			holds = append(holds, hold)
		}
	}
	return holds
}

// WriteRecords writes each record as a line of JSON to standard output.
func WriteRecords[T any](rs ...T) error {
	var b strings.Builder
	for _, r := range rs {
		line, err := JSONLine(r)
		if err != nil {
			return err
		}
		b.WriteString(line)
	}
	return Write(b.String())
}

// JSONLine encodes v as one line that is safe to print on a terminal.
func JSONLine(v any) (string, error) {
	b, err := json.Marshal(v)
	return string(escapeJSON(b)) + "\n", err
}
