package output

import (
	"encoding/json"
	"fmt"
)

// ReadyJSON formats the result of "holdfast init" as one line of JSON.
func ReadyJSON(store, location string) string {
	line, _ := json.Marshal(struct { // these types cannot fail
		Ready    bool   `json:"ready"`
		Store    string `json:"store"`
		Location string `json:"location"`
	}{true, store, location})
	return fmt.Sprintf("%s\n", escapeJSON(line))
}
