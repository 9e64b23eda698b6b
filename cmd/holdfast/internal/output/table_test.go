package output

import "testing"

func TestTable(t *testing.T) {
	rows := func() [][]string {
		return [][]string{{"NAME", "PID", "WHAT"}, {"锁锁", "7", "x"}, {"e\u0301", "1234", "-"}}
	}
	want := "NAME  PID   WHAT\n锁锁  7     x\ne\u0301     1234  -\n"
	if got := table(rows(), 0); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
	want = "NAME  PI…\n锁锁  7 …\ne\u0301     12…\n"
	if got := table(rows(), 9); got != want {
		t.Errorf("width 9: got\n%swant\n%s", got, want)
	}
	if got := truncate("锁锁锁", 4); got != "锁…" {
		t.Errorf("truncate = %q, want %q", got, "锁…")
	}
}
