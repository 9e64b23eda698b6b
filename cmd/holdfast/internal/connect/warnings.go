package connect

import (
	"github.com/holdfast-go/holdfast/internal/machine"
	"github.com/holdfast-go/holdfast/internal/storeurl"
)

// Warnings says why the selected store may be less safe than the user expects. Each is about a use
// that can be correct.
func (f *Flags) Warnings() (list []string) {
	if f.Given == "" && machine.InContainer(machine.Root) {
		remedy := "sqlite:/DIR on a shared volume"
		if machine.InPod() {
			remedy = "kubernetes:// to lock across the namespace"
		}
		list = append(list, "the SQLite store does not exclude processes outside this container; use --store "+remedy)
	}
	if storeurl.Lookup(f.URL()).InProcess { // See Flags.Private.
		list = append(list, "the memory: store does not exclude other processes; use the URL sqlite: instead")
	}
	if !canHideArgs && f.storeFromFlag && storeurl.HasPassword(f.Given) {
		list = append(list, "the password in --store is visible in the process list; set HOLDFAST_STORE instead")
	}
	return list
}
