package crontab

import "testing"

func TestDigestHasOnlyNamesSchedulesAndFlags(t *testing.T) {
	const a, b = "# holdfast: --name a\n@daily ./a\n", "# holdfast: --name b\n@hourly ./b\n"
	digest := func(text string) string { return Digest(Parse(text, Config{Group: "g"}).Jobs) }
	for text, same := range map[string]bool{
		b + a:                       true,
		"PASSWORD=secret\n" + a + b: true,
		"# holdfast: --name a\n@daily ./a -p secret\n" + b: true,
		a:                                        false,
		"# holdfast: --name c\n@daily ./a\n" + b: false,
		"# holdfast: --name a\n@weekly ./a\n" + b:               false,
		"# holdfast: --name a --attempts 2\n@daily ./a\n" + b:   false,
		a + "# holdfast: --name b --max-hold 1h\n@hourly ./b\n": false,
	} {
		if got := digest(text) == digest(a+b); got != same {
			t.Errorf("the digest of %q is the same: %v", text, got)
		}
	}
}
