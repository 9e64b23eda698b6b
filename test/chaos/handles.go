package chaos

import (
	"fmt"
	"slices"
)

// withoutAdopted returns the grants that have a token of their own.
func withoutAdopted(grants []grant) []grant {
	return slices.DeleteFunc(slices.Clone(grants), func(g grant) bool { return g.Adopts != "" })
}

// doubleClaims describes the handles for which more than one call of Adopt or Release succeeded.
func doubleClaims(grants []grant, releases []string) (found []string) {
	first := map[string]string{}
	claim := func(handle, how string) {
		if before, ok := first[handle]; ok {
			found = append(found, fmt.Sprintf("the handle of grant %s was %s, and also %s", handle, before, how))
		} else {
			first[handle] = how
		}
	}
	for _, g := range grants {
		if g.Adopts != "" {
			claim(g.Adopts, "adopted as "+g.String())
		}
	}
	for _, handle := range releases {
		claim(handle, "released")
	}
	return found
}

// changedTokens describes the adopted leases whose token is not that of the detached one.
func changedTokens(grants []grant) (found []string) {
	byID := map[string]grant{}
	for _, g := range grants {
		byID[g.ID] = g
	}
	for _, g := range grants {
		if detached := byID[g.Adopts]; g.Adopts != "" && g.Token != detached.Token {
			found = append(found, fmt.Sprintf("%v adopted %v", g, detached))
		}
	}
	return found
}
