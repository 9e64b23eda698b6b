package agent

import (
	"fmt"
	"strings"
	"unicode"
)

// maxLabelBytes is the same as for the command's --label.
const maxLabelBytes = 256

// CheckLabel returns an error unless a caller's label can be shown to operators.
func CheckLabel(label string) error {
	switch {
	case len(label) > maxLabelBytes:
		return fmt.Errorf("the label has %d bytes; use at most %d", len(label), maxLabelBytes)
	case strings.ContainsFunc(label, unicode.IsControl):
		return fmt.Errorf("the label %.40q has a control character; use one line of text", label)
	}
	return nil
}
