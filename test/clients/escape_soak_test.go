//go:build soak && unix

package clients

import "testing"

func TestPythonRefusesAResponseThatWouldStreamAfterTheRelease(t *testing.T) {
	newPythonSite(t, "sqlite").run("python3 -m unittest streamed_responses")
}
