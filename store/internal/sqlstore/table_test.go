package sqlstore

import (
	"strings"
	"testing"
)

func TestTableNames(t *testing.T) {
	for name, valid := range map[string]bool{
		DefaultTable: true, "_": true, "z09": true, strings.Repeat("a", 48): true, strings.Repeat("a", 49): false,
		"": false, "0a": false, "9": false, "aBc": false, "a.b": false, "a`b": false, "a\n": false, "é": false, "a\xffb": false,
	} {
		if err := CheckTable(name); (err == nil) != valid {
			t.Errorf("CheckTable(%q) = %v", name, err)
		}
	}
}
