#!/usr/bin/env bash
# Checks with Spin that the quorum model keeps its invariants, and that it violates
# one when any rule of the protocol is removed.
set -euo pipefail
source "$(dirname "$0")/common.sh"

scripts/install.sh gcc spin

model=$PWD/store/quorum/model
work=$(mktemp -d "${TMPDIR:-/tmp}/holdfast-model.XXXXXX")
trap 'rm -rf "$work"' EXIT

# search NAME SPIN_OPTIONS [CFLAG] changes to a new directory, builds the checker there
# and explores the model's states. It writes the result to the file "report".
search() {
  mkdir "$work/$1"
  cd "$work/$1" || die "cannot enter $work/$1"
  cp "$model"/*.pml .
  # shellcheck disable=SC2086 # the options are separate words
  spin -a $2 quorum.pml >spin.log || die "spin cannot parse the model:" "$(cat spin.log)"
  gcc -O2 -w -DSAFETY ${3:+"$3"} -o pan pan.c || die "the checker does not compile"
  # A bitstate search needs 2^30 bits (128 MB) to keep hash collisions rare.
  local bits=24
  [[ ${3:-} != -DBITSTATE ]] || bits=30
  ./pan -E -m100000 -w$bits >report
  grep -q 'errors: [0-9]' report || die "the checker did not finish:" "$(cat report)"
}

# summarize TEXT prints TEXT and the number of visited states.
summarize() { printf '%-52s %9d states\n' "$1" "$(awk '/states, stored/ { print $1 }' report)"; }

# expect_safe NAME DESCRIPTION SPIN_OPTIONS [CFLAG] fails if an invariant is violated.
expect_safe() (
  search "$1" "$3" "${4:-}"
  if ! grep -q 'errors: 0' report; then
    # shellcheck disable=SC2086
    die "the model violates an invariant ($3):" "$(spin $3 -t -w quorum.pml | grep -E 'client|a node|assertion')"
  fi
  ! grep -q 'search depth too small' report || die "$2: the search reached its depth limit; raise -m in scripts/model.sh"
  awk '/hash factor/ && $3 < 100 { exit 1 }' report || die "$2: the hash table is too small; raise bits in scripts/model.sh"
  summarize "$2"
)

# expect_violation MACRO [SPIN_OPTIONS] removes a rule and fails if the model stays safe.
expect_violation() (
  search "$1" "-D$1 ${2:-}"
  grep -q 'assertion violated' report || die "$1 violates no invariant, so the model does not justify the rule"
  summarize "$1 violates an invariant after"
)

data_loss="-DACQUISITIONS=1 -DTOKENS=3 -DRESTARTS=1"

rules() {
  expect_violation OLDER_VOTES &&
    expect_violation OWNER_REUSED &&
    expect_violation TOKEN_TWICE &&
    expect_violation NO_QUARANTINE "$data_loss" &&
    expect_violation NO_FLOOR "$data_loss" &&
    expect_violation FLOOR_EARLY "$data_loss"
}

first_half() {
  expect_safe two "2 clients, 2 acquisitions each" "" &&
    expect_safe steps "the same with clock jumps, checking only tokens" "-DCLOCKS_STEP -DROUNDS=2"
}

second_half() {
  expect_safe data_loss "2 clients, a node that loses its data" "$data_loss" &&
    expect_safe three "3 clients, by bitstate" "-DCLIENTS=3 -DACQUISITIONS=1 -DROUNDS=2 -DTOKENS=5" -DBITSTATE
}

# all splits the searches between two processors.
all() {
  first_half &
  second_half && wait $!
}

stage "remove each rule" rules
stage "search all states" all
