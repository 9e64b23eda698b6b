//go:build soak && unix

package clients

import "testing"

func TestPythonWarnsOfAResponseThatStreamsAfterTheRelease(t *testing.T) {
	newPythonSite(t, "sqlite").run("python3 -m unittest streamed_responses")
}
