package chaos

import "fmt"

// A observation is a leader that a client's observer yielded. Each candidate publishes the ID
// of its grant as its value.
type observation struct {
	Client int
	Token  int64
	Value  string
}

// regressions describes the observations of a smaller token than the same observer saw before.
func regressions(observations []observation) (found []string) {
	greatest := map[int]int64{}
	for _, s := range observations {
		if s.Token < greatest[s.Client] {
			found = append(found, fmt.Sprintf("client %d observed token %d after %d", s.Client, s.Token, greatest[s.Client]))
		}
		greatest[s.Client] = max(greatest[s.Client], s.Token)
	}
	return found
}

// wrongValues describes the observations whose value belongs to another leader. A token may have
// no grant, because a client can be killed inside Campaign, or lose a lease there and
// get a later one.
func wrongValues(grants []grant, observations []observation) (found []string) {
	byID, granted := map[string]grant{}, map[int64]bool{}
	for _, g := range grants {
		byID[g.ID], granted[g.Token] = g, true
	}
	for _, s := range observations {
		g, known := byID[s.Value]
		if g.Token != s.Token && (granted[s.Token] || known && g.Token < s.Token) {
			found = append(found, fmt.Sprintf("client %d observed token %d with the value %q of another leader", s.Client, s.Token, s.Value))
		}
	}
	return found
}
