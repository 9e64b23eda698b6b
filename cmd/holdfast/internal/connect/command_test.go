package connect_test

import (
	"io"
	"testing"
	"testing/synctest"

	_ "github.com/holdfast-go/holdfast/cmd/holdfast/internal/clitest" // slow://
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/connect"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
)

func TestInspectionWaitsForTheConnection(t *testing.T) {
	for _, url := range []string{"slow://a,b", "slow://a?connect_timeout=60", "slow://a?dial_timeout=1m"} {
		synctest.Test(t, func(t *testing.T) {
			in := &connect.Command{Out: output.NewPrinter(io.Discard)}
			in.Given = url
			if err := in.WithStore(t.Context(), func() error {
				_, err := in.Store.Client.HoldersOf(t.Context(), "k")
				return err
			}); err != nil {
				t.Errorf("%s: %v", url, err)
			}
		})
	}
}
