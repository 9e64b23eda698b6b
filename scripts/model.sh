#!/usr/bin/env bash
# Checks the model of the quorum's protocol in store/quorum/model: that it keeps
# its promises, and that the checker notices when any one of its rules is missing.
set -euo pipefail
source "$(dirname "$0")/common.sh"

scripts/install.sh gcc spin

model=$PWD/store/quorum/model
work=$(mktemp -d "${TMPDIR:-/tmp}/holdfast-model.XXXXXX")
trap 'rm -rf "$work"' EXIT

# search NAME OPTIONS [FLAGS] moves to a folder of its own, where it builds the
# checker and looks through all states of the model with OPTIONS. FLAGS are for the
# C compiler. The file report tells what it saw.
search() {
  mkdir "$work/$1"
  cd "$work/$1" || die "no folder for the checker"
  cp "$model"/*.pml .
  # shellcheck disable=SC2086 # options are words
  spin -a $2 quorum.pml >spin.log || die "spin does not understand the model:" "$(cat spin.log)"
  gcc -O2 -w -DSAFETY ${3:+"$3"} -o pan pan.c || die "the checker does not compile"
  # By bitstate a state is a few of 2^30 bits, 128 MB: with fewer, many would seem to
  # have been visited.
  local bits=24
  [[ ${3:-} != -DBITSTATE ]] || bits=30
  ./pan -E -m100000 -w$bits >report
  grep -q 'errors: [0-9]' report || die "the checker gave up:" "$(cat report)"
}

# say WHAT prints it with the number of states that were visited.
say() { printf '%-52s %9d states\n' "$1" "$(awk '/states, stored/ { print $1 }' report)"; }

# holds NAME WHAT OPTIONS [FLAGS] wants all promises kept.
holds() (
  search "$1" "$3" "${4:-}"
  if ! grep -q 'errors: 0' report; then
    # shellcheck disable=SC2086
    die "the model breaks a promise ($3):" "$(spin $3 -t -w quorum.pml | grep -E 'client|a node|assertion')"
  fi
  ! grep -q 'search depth too small' report || die "$2: the search was cut off: raise -m in scripts/model.sh"
  awk '/hash factor/ && $3 < 100 { exit 1 }' report || die "$2: too many states for the bits there are: raise them in scripts/model.sh"
  say "$2"
)

# breaks RULE [OPTIONS] leaves out a rule, and wants a promise broken.
breaks() (
  search "$1" "-D$1 ${2:-}"
  grep -q 'assertion violated' report || die "$1 breaks no promise: the model does not show why there is a rule against it"
  say "$1 breaks a promise, after"
)

forgetful="-DACQUISITIONS=1 -DTOKENS=3 -DRESTARTS=1"

rules() {
  breaks OLDER_VOTES &&
    breaks OWNER_REUSED &&
    breaks TOKEN_TWICE &&
    breaks NO_QUARANTINE "$forgetful" &&
    breaks NO_FLOOR "$forgetful" &&
    breaks FLOOR_EARLY "$forgetful"
}

two() {
  holds two "2 clients, 2 acquisitions each" "" &&
    holds steps "the same with clocks that step: tokens alone" "-DCLOCKS_STEP -DROUNDS=2"
}

more() {
  holds forgetful "2 clients, a node that forgets" "$forgetful" &&
    holds three "3 clients, by bitstate" "-DCLIENTS=3 -DACQUISITIONS=1 -DROUNDS=2 -DTOKENS=5" -DBITSTATE
}

# all searches on two processors.
all() {
  two &
  more && wait $!
}

stage "leave out each rule" rules
stage "search all states" all
