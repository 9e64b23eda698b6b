package promises

import (
	"testing"
	"testing/synctest"

	"github.com/holdfast-go/holdfast/test/testutil/stores"
)

func TestInVirtualTime(t *testing.T) {
	for _, s := range stores.Virtual() {
		for _, sc := range scenarios {
			t.Run(s.Name+"/"+sc.name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) { sc.run(newSite(t, s.Start(t))) })
			})
		}
	}
}
