package connect

import (
	"os"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
)

// EnvAgentStore tells the command of an agent which store that uses. Its value is a
// [Flags.Address], which has no secrets and selects nothing.
const EnvAgentStore = "HOLDFAST_AGENT_STORE"

// WarnAboutAgent warns if an enclosing agent uses another store. If none was chosen here, that
// is almost certainly a mistake, so it warns even with --quiet.
func (f *Flags) WarnAboutAgent(out *output.Printer) {
	theirs := os.Getenv(EnvAgentStore)
	if theirs == "" || out.Quiet && (f.storeFromFlag || f.System) {
		return
	}
	if own := f.Address(); own != theirs {
		out.WarnOnce("this store [" + own + "] is not that of the enclosing agent [" + theirs + "], so their locks may not exclude each other; set " + envStore + " for both")
	}
}
