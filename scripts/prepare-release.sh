#!/usr/bin/env bash
# Commits a release's version to the go.mod files, and prints the commands that tag and push that
# commit. It creates no tag.
#
#   scripts/prepare-release.sh v1.2.3
set -euo pipefail
source "$(dirname "$0")/common.sh"

version=${1:-} number='(0|[1-9][0-9]*)'
[[ $# == 1 && $version =~ ^v[01]\.$number\.$number(-[0-9A-Za-z.-]+)?$ ]] ||
  die "usage: $0 VERSION, such as v1.2.3 or v1.2.3-rc.1; from v2 on, the modules need new paths"
[ -z "$(git status --porcelain)" ] || die "the clone has uncommitted changes"
tags=()
for module in $(library_modules) "$COMMAND_MODULE"; do
  [ "$module" = . ] || tags+=("$module/$version")
done
[ -z "$(git tag --list "$version" "${tags[@]}")" ] || die "$version is already tagged"

trap 'git checkout -q .' ERR
linked=$(go list -deps -f '{{with .Module}}{{.Path}}{{end}}' "./$COMMAND_MODULE")
for library in $(library_modules); do
  path=$(module_path "$library")
  for module in $(all_modules); do
    if requires "$module/go.mod" "$path" || { [ "$module" = "$COMMAND_MODULE" ] && grep -qxF "$path" <<<"$linked"; }; then
      go mod edit -require "$path@$version" "$module/go.mod"
    fi
  done
  # Go selects each module's version by itself. Without this line, a program that raises the root
  # keeps its older stores and adapters, and refuses to start.
  [ "$library" = . ] || go mod edit -require "$path@$version" go.mod
done
scripts/tidy.sh >&2
git diff --quiet || git commit -q -a -m "Require $version of Holdfast's modules"

commit=$(git rev-parse HEAD)
for tag in "${tags[@]}" "$version"; do echo "git tag $tag $commit"; done
# GitHub starts no workflow for a push of more than three tags, so the one that starts it goes alone.
echo "git push --atomic origin HEAD ${tags[*]}"
echo "git push origin $version"
