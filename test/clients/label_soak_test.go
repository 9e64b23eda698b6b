//go:build soak && unix

package clients

import (
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/console"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// A shared agent records a call, and with it the label, only after some seconds.
func TestOperatorsSeeTheLabelOfAClient(t *testing.T) {
	for _, store := range recipeStores {
		for language := range workers {
			for agent, wrapper := range wrappers {
				t.Run(store+"/"+language+"/"+agent, func(t *testing.T) {
					s := newSite(t, store)
					s.startLeaderAndStandby(wrapper+"env HOLDFAST_LABEL=billing "+s.candidateCommand(language), sentinelTTL)
					pages, err := console.New(s.client(), &console.Options{NoAuth: true})
					servertest.Check(t, err)
					server := httptest.NewServer(pages)
					defer server.Close()
					for _, command := range []string{"holdfast show leader", "holdfast ls"} {
						testutil.Eventually(t, command+" has the label", func() bool { return strings.Contains(s.run(command), "billing") })
					}
					testutil.Eventually(t, "the console has the label", func() bool {
						_, page, _ := fetch(server.URL)
						return strings.Contains(page, "billing")
					})
				})
			}
		}
	}
}
