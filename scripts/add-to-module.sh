#!/bin/sh
# Adds Holdfast from this clone to the Go module in the current directory, for the packages that
# the module imports.
#
#   ../holdfast/scripts/add-to-module.sh
#
# Each library module gets a replace line, so a later import needs only go mod tidy. An unused line
# has no effect. The lines keep the path by which the script was called, so it can be relative.
set -eu

[ -f go.mod ] || { echo "no go.mod here: run this in the root of your module, after go mod init" >&2; exit 1; }
clone=$(dirname "$0")
case $clone in
  */scripts) clone=${clone%/scripts} ;;
  *) clone=$clone/.. ;;
esac
case $clone in
  /* | ./* | ../* | .. | ?:*) ;;
  *) clone=./$clone ;; # Go takes any other path for a module's.
esac
# shellcheck source=modules.sh
. "$clone/scripts/modules.sh"
! cmp -s "$(go env GOWORK)" "$clone/go.work" || { echo "this folder is inside Holdfast's clone: run this in a module outside it" >&2; exit 1; }

set --
for module in $(cd "$clone" && library_modules); do
  folder=$clone/$module
  set -- "$@" -replace "$(module_path "$module")=${folder%/.}"
done
go mod edit "$@"
go mod tidy
[ ! -f vendor/modules.txt ] || GOWORK=off go mod vendor
