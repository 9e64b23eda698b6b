#!/usr/bin/env bash
# Tidies every Go module. The modules of the workspace get the versions that it selects, so they
# agree with each other, and users get the versions that the tests use.
#
#   scripts/tidy.sh           changes the files
#   scripts/tidy.sh --check   only prints the changes, and fails if there are any
set -euo pipefail
source "$(dirname "$0")/common.sh"

[[ $# == 0 || $* == --check ]] || die "usage: $0 [--check]"
read -ra workspace <<<"$(workspace_modules | xargs)"
copies=$(mktemp -d)
trap 'rm -rf "$copies"' EXIT

# selected_versions prints the workspace's version of each third-party module that it requires.
selected_versions() {
  requirements "${workspace[@]/%//go.mod}" | cut -d ' ' -f 1 | grep -v "^$ROOT_MODULE" | sort -u | xargs go list -m
}

# relative_path FROM TO prints the way from one module's folder to another's.
relative_path() {
  local up=.
  [ "$1" = . ] || up=$(sed -E 's|[^/]+|..|g' <<<"$1")
  echo "$up/$2" | sed 's|/\.$||'
}

# tidy FOLDER FILE tidies a copy of a module's go.mod. A module finds Holdfast's others through
# replace lines. go install refuses those, so the command has none, and requires Holdfast's modules
# only once a release has given them a version.
tidy() {
  local other path edits=()
  if among "$1" "${workspace[@]}"; then
    read -ra edits <<<"$(awk 'NR == FNR { v[$1] = $2; next } v[$1] { printf "-require=%s@%s ", $1, v[$1] }' "$copies/versions" <(requirements "$2"))"
  fi
  for other in "${workspace[@]}"; do
    [ "$other" = "$1" ] || edits+=("-replace=$(module_path "$other")=$(relative_path "$1" "$other")")
  done
  go mod edit "${edits[@]}" "$2"
  GOWORK=off go -C "$1" mod tidy -modfile "$2" 2>&1 | sed "\|^go: found $ROOT_MODULE|d" >&2

  edits=()
  for other in "${workspace[@]}"; do
    path=$(module_path "$other")
    if [ "$1" = "$COMMAND_MODULE" ]; then
      edits+=("-dropreplace=$path")
      requires "$1/go.mod" "$path" || edits+=("-droprequire=$path")
    elif [ "$1" = . ] && requires go.mod "$path"; then # A release has added it; see prepare-release.sh.
      edits+=("-require=$(requirements go.mod | awk -v path="$path" '$1 == path { print $1 "@" $2 }')")
    elif ! requires "$2" "$path"; then
      edits+=("-dropreplace=$path")
    fi
  done
  go mod edit "${edits[@]}" "$2"
}

# tidy_all makes tidy copies of all go.mod and go.sum files.
tidy_all() {
  local module job jobs=()
  selected_versions >"$copies/versions"
  for module in $(all_modules); do
    mkdir -p "$copies/$module"
    cp "$module"/go.{mod,sum} "$copies/$module"
    tidy "$module" "$copies/$module/go.mod" &
    jobs+=($!)
  done
  for job in "${jobs[@]}"; do wait "$job"; done
}

# changes prints how the copies differ from the files.
changes() {
  local module file
  for module in $(all_modules); do
    for file in "$module"/go.{mod,sum}; do diff -u -L "$file" -L "$file" "$file" "$copies/$file" || true; done
  done
}

tidy_all
if [ $# = 1 ]; then
  difference=$(changes)
  [ -z "$difference" ] || die "$difference" "the modules are untidy or disagree on a version; run: make tidy"
fi
# A new requirement of one module can raise a version in the others.
while [ -n "$(changes)" ]; do
  for module in $(all_modules); do cp "$copies/$module"/go.{mod,sum} "$module"; done
  tidy_all
done
