package setupcmd

import (
	"io"
	"testing"
	"testing/synctest"

	_ "github.com/holdfast-go/holdfast/cmd/holdfast/internal/clitest" // slow://
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/connect"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
)

func TestDoctorHasNoLimitOfItsOwn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &doctor{connect.Command{Out: output.NewPrinter(io.Discard)}}
		d.Given = "slow://host"
		if _, err := d.runChecks(t.Context()); err != nil {
			t.Error(err)
		}
	})
}
