#!/usr/bin/env bash
# Lists the lines that set or receive from a timer that is already due in testing/synctest. The
# runtime runs such a timer on the caller's thread, and the race detector can then crash with
# "ThreadSanitizer: CHECK failed" (golang/go#78156). Arguments go to go test.
#
#   scripts/due-timers.sh ./store/kvstore
set -euo pipefail
source "$(dirname "$0")/common.sh"
source scripts/gotest.sh

original=$(go env GOROOT)/src/runtime/time.go
sed 's/when <= bubble.now {$/& reportDue(t)/; s/t.trace("maybeRunChan+")/reportDue(t)/' "$original" >"$TMPDIR/time.go"
[ "$(grep -c reportDue "$TMPDIR/time.go")" = 2 ] || die "the timers of this version of Go differ from those of Go 1.27"
cat >>"$TMPDIR/time.go" <<'EOF'
func reportDue(t *timer) {
	if !t.isFake {
		return
	}
	var pcs [8]uintptr
	for _, pc := range pcs[:callers(1, pcs[:])] {
		if file, line := funcline(findfunc(pc-1), pc-1); len(file) > 10 && file[:10] == "github.com" {
			print("\nDUE ", file, ":", line, "\n")
			return
		}
	}
}
EOF
echo "{\"Replace\": {\"$original\": \"$TMPDIR/time.go\"}}" >"$TMPDIR/overlay.json"

go test -v -count=1 -vet=off -overlay "$TMPDIR/overlay.json" "$@" >"$TMPDIR/output" || die "$(grep -a FAIL "$TMPDIR/output")"
! grep -a '^DUE ' "$TMPDIR/output" | sort | uniq -c | sort -nr
