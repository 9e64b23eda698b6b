package connect

import (
	"os"
	"strings"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/argtext"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
)

const envAgent = "HOLDFAST_AGENT"

// checkUnchosen returns an error if the default store may not stand in for one that nobody chose.
// Cron and sudo drop variables, and each machine would then have locks of its own.
func (f *Flags) checkUnchosen() error {
	cause := signOfOtherStore()
	if cause == "" && f.ForMachines {
		cause = "no store was chosen, so each machine would do the work"
	}
	if cause == "" {
		return nil
	}
	return exit.Usagef("%s; set %s to the store's URL, or %[2]s=%s to lock only on this machine", cause, envStore, defaultStore)
}

// signOfOtherStore describes what in the environment shows that the default store was not meant.
// It returns "" if nothing does.
func signOfOtherStore() string {
	if _, set := os.LookupEnv(envStore); set {
		return envStore + " is empty"
	}
	outer := os.Getenv(envOuterStore)
	if outer != "" && outer != outerDefault {
		return "no store was chosen, but the enclosing command uses [" + outer + "]"
	}
	if outer == "" && !argtext.IsBlank(os.Getenv(envAgent)) { // An agent with --listen has a server.
		return "no store was chosen, and this command does not use the agent in " + envAgent
	}
	if name := otherStoreVariable(); name != "" {
		return name + " does not select a store"
	}
	return ""
}

// otherStoreVariable returns the name of a variable that suggests that the user meant
// to select a store, such as HOLDFAST_URL, or "" if there is none.
func otherStoreVariable() string {
	for _, variable := range os.Environ() {
		name, value, _ := strings.Cut(variable, "=")
		if !strings.HasPrefix(strings.ToUpper(name), "HOLDFAST_") {
			continue
		}
		isPassword := strings.HasSuffix(name, "_PASSWORD") && value != ""
		if isPassword || argtext.IsStoreURL(value) {
			return name
		}
	}
	return ""
}
