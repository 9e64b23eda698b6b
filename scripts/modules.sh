# shellcheck shell=sh disable=SC2034 # other scripts use the variables
# The Go modules of the repository, each named by its folder. Call the functions from its root.

ROOT_MODULE=github.com/holdfast-go/holdfast
COMMAND_MODULE=cmd/holdfast

# all_modules prints every module.
all_modules() { git ls-files --cached --others --exclude-standard go.mod '*/go.mod' | sed -E 's|/go.mod$||; s|^go.mod$|.|'; }

# workspace_modules prints the modules in go.work, which the package pattern "work" covers.
workspace_modules() { awk '$1 ~ /^\./ { sub(/^\.\//, "", $1); print $1 }' go.work; }

# library_modules prints the modules that users can require.
library_modules() { workspace_modules | grep -vE "^($COMMAND_MODULE|test|examples|.*/integration)\$"; }

# module_path FOLDER prints a module's path.
module_path() { echo "$ROOT_MODULE/$1" | sed 's|/\.$||'; }

# requirements FILE... prints the path and the version of each requirement in go.mod files.
requirements() { awk '{ sub(/^require /, "") } $2 ~ /^v[0-9]/ && $3 != "=>" { print $1, $2 }' "$@"; }

# requires FILE PATH reports whether a go.mod file requires a module.
requires() { grep -qE "^(require)?[[:space:]]$2 v" "$1"; }
