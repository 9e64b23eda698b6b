package output

import (
	"encoding/json"
	"fmt"
)

// ReadyJSON formats the result of "holdfast init" as one line of JSON.
func ReadyJSON(store, location, place string) string {
	line, _ := json.Marshal(struct { // these types cannot fail
		Ready    bool   `json:"ready"`
		Store    string `json:"store"`
		Location string `json:"location"`
		Place    string `json:"place,omitempty"`
	}{true, store, location, place})
	return fmt.Sprintf("%s\n", escapeJSON(line))
}
