//go:build unix

package main

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

func TestMain(m *testing.M) {
	if os.Getenv(sellerVariable) != "" {
		main()
		return
	}
	m.Run()
}

var results = regexp.MustCompile(`
no lock +\d{3,} +[1-9]\d* +0
lock +100 +0 +0
lock, paused holder +200 +100 +0
lock, paused holder, fence +100 +0 +1
$`)

func TestFlashSale(t *testing.T) { testSales(t, "") }

func testSales(t *testing.T, store string) {
	var out strings.Builder
	if err := run(t.Context(), &out, store); err != nil || !results.MatchString(out.String()) {
		t.Errorf("got error %v and output\n%s\nwant%s", err, &out, results)
	}
}
