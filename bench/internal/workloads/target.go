package workloads

// A Target bounds a column's median, or with yardsticks, its ratio to the best of them.
type Target struct {
	Key        string
	Relation   string // "" for a figure that is only shown
	Bound      float64
	Yardsticks []string
	Subject    int // an index of benchmark.contestants
}

// AtMost returns an upper bound.
func AtMost(key string, bound float64, yardsticks ...string) Target {
	return Target{Key: key, Relation: "≤", Bound: bound, Yardsticks: yardsticks}
}

// Below returns an exclusive upper bound.
func Below(key string, bound float64, yardsticks ...string) Target {
	return Target{Key: key, Relation: "<", Bound: bound, Yardsticks: yardsticks}
}

// AtLeast returns a lower bound.
func AtLeast(key string, bound float64, yardsticks ...string) Target {
	return Target{Key: key, Relation: "≥", Bound: bound, Yardsticks: yardsticks}
}

// shown reports a ratio without judging it.
func shown(key string, yardsticks ...string) Target { return Target{Key: key, Yardsticks: yardsticks} }

// Of returns the target for another contestant than the first.
func (t Target) Of(subject int) Target {
	t.Subject = subject
	return t
}

// Holds reports whether v meets the bound.
func (t Target) Holds(v, bound float64) bool {
	switch t.Relation {
	case "≥":
		return v >= bound
	case "<":
		return v < bound
	}
	return v <= bound
}
