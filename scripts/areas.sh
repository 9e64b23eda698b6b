# shellcheck shell=bash
# Runs the areas of soak.sh or release-check.sh, and records those that pass, so that the same
# command continues an interrupted run. Source it after common.sh, and define:
#
#   areas      NAME:SECONDS for each area; the rough duration only serves to balance the shards
#   computing  the names of the areas that need only processor time
#   run_area   a function that runs the named area; set -e has no effect in it

export FULL=${FULL:-0}
SHARD=${SHARD:-1/1}
[[ $FULL == [01] ]] || die "invalid FULL \"$FULL\": expected 0 or 1"
[[ ${RESUME:-1} == [01] ]] || die "invalid RESUME \"$RESUME\": expected 0 or 1"
[[ ${SOAK_SEED:-0} =~ ^[0-9]{1,9}$ ]] || die "invalid SOAK_SEED \"$SOAK_SEED\": expected a number of at most nine digits"
[[ $SHARD =~ ^[1-9][0-9]?/[1-9][0-9]?$ && ${SHARD%/*} -le ${SHARD#*/} ]] ||
  die "invalid SHARD \"$SHARD\": expected a part and the number of parts, such as 1/4, with at most 99 parts"
git rev-parse --git-dir >/dev/null 2>&1 || die "these tests need git, and a clone of the repository"

# By default a process built with -race sleeps for a second before it exits.
export GORACE=${GORACE:-atexit_sleep_ms=0}

full() { [ "$FULL" = 1 ]; }

# unless_full PATTERN prints a flag that skips the matching tests, except with FULL=1.
unless_full() {
  if full; then echo -skip=; else echo "-skip=$1"; fi
}

# pick WORD... prints the word that the seed selects.
pick() {
  shift $((SOAK_SEED % $#))
  echo "$1"
}

# tree_hash prints a hash of the files that git does not ignore, whether committed or not.
tree_hash() (
  folder=$(mktemp -d) || exit
  trap 'rm -rf "$folder"' EXIT
  export GIT_INDEX_FILE=$folder/index
  git read-tree HEAD && git add -A && git write-tree
)

# settings_hash prints a hash of everything else that decides what the tests do.
settings_hash() {
  {
    go env GOVERSION GOOS GOARCH GOFLAGS GOEXPERIMENT CGO_ENABLED
    id -u
    env | grep -E '^(FULL|SOAK_SEED|STORE|SERVERS|FAULT|SEED|DURATION|GODEBUG|GORACE|HOLDFAST_[A-Z_]*|RAPID_[A-Z]*)=' | sort
  } | git hash-object --stdin
}

# open_records selects the seed and the folder for the results of this code and these settings.
open_records() {
  tree=$(tree_hash)
  records=build/$1/${tree:0:16}
  [ "${RESUME:-1}" = 1 ] || rm -rf "$records"
  mkdir -p "$records"
  [ -s "$records/seed" ] || echo "${SOAK_SEED:-$((RANDOM * 30000 + RANDOM + 1))}" >"$records/seed"
  SOAK_SEED=${SOAK_SEED:-$(<"$records/seed")}
  export SOAK_SEED=$((10#$SOAK_SEED))
  # The property tests would take a seed of zero as a request for a random one.
  export RAPID_SEED=${RAPID_SEED:-$((SOAK_SEED + 1))}
  records+=/$(settings_hash | cut -c 1-16)
  mkdir -p "$records"
}

# edited_since FILE reports whether the code has changed since the file was written, even by an
# edit that has been undone.
edited_since() {
  local file
  [ "$(tree_hash)" = "$tree" ] || return 0
  while IFS= read -rd '' file; do
    [[ ! $file -nt $1 ]] || return 0
  done < <(git ls-files -z --cached --others --exclude-standard)
  return 1
}

# run_each AREA... runs the areas that have not passed yet, and leaves a file AREA.passed or
# AREA.skipped for each one that succeeds. The latter listed skipped tests, so the next run repeats it.
run_each() {
  local area record began result
  for area in "$@"; do
    record=$records/$area began=$SECONDS result=passed
    if [ -s "$record.passed" ]; then
      echo "== $area: already passed in $(<"$record.passed") s"
      continue
    fi
    kill -0 $$ || exit # The script was killed.
    touch "$record.started"
    (stage "$area" run_area "$area") 2>&1 | tee "$record.log" || continue
    ! edited_since "$record.started" || die "== the code changed while $area ran; start again, or edit in another git worktree"
    ! grep -q '^SKIP ' "$record.log" || result=skipped
    echo $((SECONDS - began)) >"$record.$result"
  done
}

# shard AREA... prints the areas of SHARD. From the longest down, each area goes to the part
# that has the least work so far.
# shellcheck disable=SC2154 # the caller defines areas
shard() {
  printf '%s\n' "${areas[@]}" | LC_ALL=C sort -t : -k 2,2nr |
    awk -F : -v areas=" $* " -v part="${SHARD%/*}" -v parts="${SHARD#*/}" 'index(areas, " " $1 " ") {
      least = 1
      for (i = 2; i <= parts; i++) if (work[i] + 0 < work[least] + 0) least = i
      work[least] += $2
      if (least == part) printf " %s", $1
    }'
}

# descendants PID prints the processes below a process, parents first.
descendants() {
  local child
  for child in $(pgrep -P "$1"); do echo "$child" && descendants "$child"; done
}

# run_areas TARGET [AREA]... runs the named areas of a target of make, or all of them.
# shellcheck disable=SC2154,SC2086 # the caller defines computing; one word for each area
run_areas() {
  local target=$1 names=("${areas[@]%:*}") area selected background='' foreground='' failed='' skipped=''
  shift
  [ $# -gt 0 ] || set -- "${names[@]}"
  for area in "$@"; do
    among "$area" "${names[@]}" || die "unknown area \"$area\": make $target${STORE:+ STORE=$STORE} has ${names[*]}"
  done
  selected=$(shard "$@")
  [ -n "$selected" ] || die "SHARD=$SHARD has none of these areas: $*"
  open_records "$target"
  for area in "$@"; do
    among "$area" $selected || continue
    rm -f "$records/$area.skipped"
    if among "$area" $computing; then background+=" $area"; else foreground+=" $area"; fi
  done
  local settings="SOAK_SEED=$SOAK_SEED FULL=$FULL${STORE:+ STORE=$STORE}"
  echo "== $settings SHARD=$SHARD:$foreground$background"

  # Bash runs a trap during wait, but not during a command, so both lists run as jobs.
  trap 'kill $(descendants $$) 2>/dev/null || true; exit 130' INT TERM HUP
  [ -n "$foreground" ] || foreground=$background background=''
  : >"$records/background.log"
  (
    trap 'exit 130' INT # Otherwise a job and its tests would ignore this signal.
    run_each $foreground
  ) <&0 &
  (
    trap 'exit 130' INT
    renice -n 19 -p "$(exec sh -c 'echo $PPID')" >/dev/null # The other areas mostly wait, but must not be slowed.
    for area in $background; do
      run_each $area >>"$records/background.log" 2>&1
      [[ -s $records/$area.passed || -s $records/$area.skipped ]] || echo "== $area failed; see $records/$area.log"
    done
  ) &
  wait
  cat "$records/background.log"

  for area in $foreground $background; do
    if [ -s "$records/$area.skipped" ]; then
      skipped+=" $area"
    elif [ ! -s "$records/$area.passed" ]; then
      failed+=" $area"
    fi
  done
  [ -z "$failed" ] || die "== $target failed after $SECONDS s:$failed" "the logs are in $records" \
    "after a fix, run: make $target $settings AREA='${failed# }'"
  echo "== $target: $SECONDS s${skipped:+; tests were skipped in$skipped}"
}
