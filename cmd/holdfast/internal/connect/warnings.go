package connect

import (
	"os"
	"path/filepath"
	"runtime"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/machine"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/internal/usertext"
	"github.com/holdfast-go/holdfast/store/sqlitestore"
)

// A storeWarning says that a store excludes fewer processes than the user may expect.
type storeWarning struct {
	text   string
	always bool // Print it even with --quiet, because it almost certainly shows a mistake.
}

// warnings returns the warnings for the selected store, given its normalized URL.
func (f *Flags) warnings(url string) (list []storeWarning) {
	warn := func(text string) { list = append(list, storeWarning{text: text}) }
	if other := sqlitestore.OtherDefault(f.URL()); other != "" {
		list = append(list, storeWarning{always: true, text: "processes with a different XDG_STATE_HOME, such as cron jobs, use the store in " +
			other + " and do not exclude this one; give all of them the same --store sqlite:/DIR"})
	}
	if name := damagedDirVariable(); name != "" && url == defaultStore && runtime.GOOS != "windows" {
		list = append(list, storeWarning{always: true, text: name + " has quotes, white space or an invisible character around it, which selects other locks; remove them"})
	}
	if f.Given == "" && machine.InContainer(machine.Root) {
		remedy := "sqlite:/DIR on a shared volume"
		if machine.InPod() {
			remedy = "kubernetes:// to lock across the namespace"
		}
		warn("the embedded store does not exclude processes outside this container; use --store " + remedy)
	}
	info := storeurl.Lookup(url)
	if info.InProcess {
		warn("the memory: store does not exclude other processes; use --store sqlite: instead")
	}
	if info.Embedded && hasRelativePath(url) {
		warn("the store's path is relative, so it does not exclude runs in other directories; use an absolute path")
	}
	for _, text := range storeurl.Warnings(f.URL()) {
		warn(text)
	}
	return list
}

// Warnings returns the texts that [Store.PrintWarnings] would print. It does not need the store to be open.
func (f *Flags) Warnings(quiet bool) (texts []string) {
	for _, warning := range f.warnings(storeurl.Display(f.URL())) {
		if warning.always || !quiet {
			texts = append(texts, warning.text)
		}
	}
	return texts
}

// WarnAboutPlace prints the warnings about the URL itself, even with --quiet.
func (f *Flags) WarnAboutPlace(out *output.Printer) {
	for _, text := range storeurl.Warnings(f.URL()) {
		out.WarnOnce(text)
	}
}

// hasRelativePath is also true for a path without a drive on Windows.
func hasRelativePath(url string) bool {
	u, err := storeurl.ParseLocal(url, storeurl.Scheme(url))
	return err == nil && u.Path != "" && !filepath.IsAbs(u.Path)
}

// damagedDirVariable returns the name of a variable that selects the default directory and
// has a slip, or "". The store uses it as it is, because older clients do.
func damagedDirVariable() string {
	for _, name := range []string{"XDG_STATE_HOME", "HOME"} {
		switch dir := os.Getenv(name); {
		case dir != usertext.Value(dir):
			return name
		case filepath.IsAbs(dir):
			return ""
		}
	}
	return ""
}
