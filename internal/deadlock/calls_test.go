package deadlock

import "testing"

func TestStoredFormOfACall(t *testing.T) {
	calls := []Call{{PID: 7, Program: "app.py", Label: "billing", Name: "k", Kind: "mutex", Since: 1, Hold: "f"}}
	const want = `[{"pid":7,"program":"app.py","label":"billing","name":"k","kind":"mutex","since_ms":1,"hold":"f"}]`
	if got := string(encodeFitting(calls)); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
