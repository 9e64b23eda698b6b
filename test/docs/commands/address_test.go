//go:build unix

package commands

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	urlHosts = regexp.MustCompile(`([a-z+]+)://(?:[^\s/'"]*@)?([^\s/?'"();]*)`)
	hostPort = regexp.MustCompile(`(?:\blocalhost|\b\d+(?:\.\d+){3}|\[[\da-f:]+\]|\b[\w.-]+\.example)(?::\d+)?`)
	// otherTarget matches the ways to select a server or a shared directory without an address.
	otherTarget = regexp.MustCompile(`\b(?:redis-cli|psql)\b.* (?:-h|-p|--host|--port)\b|\bholdfast .*--system\b`)
)

// addresses returns the hosts in text, each with its port if it has one.
func addresses(text string) []string {
	found := hostPort.FindAllString(text, -1)
	for _, m := range urlHosts.FindAllStringSubmatch(text, -1) {
		if m[1] != "sqlite" {
			found = append(found, strings.Split(m[2], ",")...)
		}
	}
	return found
}

// checkAddresses returns an error if a command could use an address that is not in own.
func checkAddresses(text string, own []string) error {
	for _, addr := range addresses(text) {
		if !slices.Contains(own, addr) {
			return fmt.Errorf("the address %q is not the test's; replace it", addr)
		}
	}
	if found := otherTarget.FindString(text); found != "" {
		return fmt.Errorf("%q selects a store that is not the test's", found)
	}
	if strings.Contains(text, "holdfast serve") && !strings.Contains(text, "--listen") {
		return errors.New("holdfast serve would listen on its default address; add --listen with page.replace")
	}
	return nil
}

func TestOtherAddressesAreRefused(t *testing.T) {
	for text, want := range map[string]bool{
		"holdfast ls --store redis://u:p@127.0.0.1:1/0": true,
		"holdfast run account:7 -- true":                true,
		"holdfast serve --listen 127.0.0.1:1":           true,
		"holdfast serve":                                false,
		"holdfast ls --system":                          false,
		"holdfast ls --store redis://":                  false,
		"holdfast ls --store redis://127.0.0.1":         false,
		"holdfast ls --store etcd://127.0.0.1:1,b":      false,
		"curl localhost:7420":                           false,
		"redis-cli -p 6379 ping":                        false,
	} {
		if err := checkAddresses(text, []string{"127.0.0.1:1"}); (err == nil) != want {
			t.Errorf("%s: got %v, want accepted = %v", text, err, want)
		}
	}
}
