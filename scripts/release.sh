#!/usr/bin/env bash
# Builds an archive of the command, its SBOM, a wheel and an npm tarball for each system, the Node client,
# deb and rpm packages for Linux, and their checksums.
#
#   SYSTEMS=linux/amd64 scripts/release.sh
#
# It installs its tools into build/, and replaces the Holdfast archives and packages in RELEASE_DIR.
#
#   SYSTEMS            GOOS/GOARCH pairs, separated by spaces; by default all that are supported
#   VERSION            the version in the file names and in holdfast version, such as v1.2.3+1; by
#                      default that of scripts/version.sh. It is required outside a git clone.
#   MAINTAINER         the packages' maintainer field; by default "Holdfast maintainers"
#   RELEASE_DIR        the output directory; by default build/release
#   SOURCE_DATE_EPOCH  the time of all files; by default the commit's time
#
# Each package and archive also has man pages, shell completions, the licenses, the manual, the
# Prometheus alerts and the failover script for Sentinel. A .cdx.json file lists the modules in each
# system's command. To install the wheel on FreeBSD, first rename it so that it ends in a tag from
# pip debug --verbose.
set -euo pipefail
source "$(dirname "$0")/common.sh"

NFPM=github.com/goreleaser/nfpm/v2/cmd/nfpm@v2.49.1
CYCLONEDX=github.com/CycloneDX/cyclonedx-gomod/cmd/cyclonedx-gomod@v1.10.0
supported=(linux/amd64 linux/arm64 darwin/amd64 darwin/arm64 freebsd/amd64 windows/amd64)

# documents writes the files that are the same for all systems. The manual keeps its paths, so
# that its links work.
documents() {
  local dir=$work/documents
  mkdir -p "$dir"/{man,completions} && cp --parents LICENSE {README,README.zh-CN,CHANGELOG,ARCHITECTURE,CONTRIBUTING,RELEASING,SECURITY}.md "$dir" &&
    cp --parents monitor/prommonitor/alerts.yml examples/haproxy/haproxy.cfg scripts/sentinel-failover.sh "$dir" &&
    find docs -type f \( -name '*.md' -o -name '*.png' -o -name '*.svg' \) -exec cp --parents -t "$dir" {} + &&
    find bench clients cmd console driver examples internal monitor scheduler store test -name node_modules -prune -o \( -name README.md -o -name FORMATS.md -o -name openapi.yaml \) -exec cp --parents -t "$dir" {} + &&
    go run -trimpath ./cmd/holdfast/internal/manpages "$dir/man" "${VERSION%%+*}" && gzip -9n "$dir"/man/*.1 &&
    go build -trimpath -o "$work/holdfast" ./cmd/holdfast &&
    "$work/holdfast" completion bash >"$dir/completions/holdfast.bash" &&
    "$work/holdfast" completion fish >"$dir/completions/holdfast.fish" &&
    "$work/holdfast" completion zsh >"$dir/completions/_holdfast"
}

# licenses prints the license texts of Go and of the modules that are linked for GOOS.
licenses() {
  local modules module dir file found
  modules=$(go list -deps -f '{{with .Module}}{{if not .Main}}{{.Path}}@{{.Version}} {{.Dir}}{{end}}{{end}}' ./cmd/holdfast | sort -u) || return
  echo "The holdfast command contains the following software. The source of each module is"
  echo "available with: go mod download MODULE@VERSION"
  # Some distributions move Go's license out of GOROOT. golang.org/x/sys has the same text.
  while read -r module dir; do
    found=
    for file in "$dir"/{LICEN[CS]E,COPYING,NOTICE,PATENTS}*; do
      [ -f "$file" ] || continue
      printf '\n==== %s: %s ====\n\n' "$module" "${file##*/}"
      cat "$file"
      found=1
    done
    [[ -n $found || $module == go1* ]] || die "$module has no license file in $dir"
  done <<<"$(go env GOVERSION) $(go env GOROOT)"$'\n'"$modules"
}

# build OS ARCH writes the archive and the packages of one system.
build() (
  local name=holdfast_${VERSION#v}_$1_$2 format
  export GOOS=$1 GOARCH=$2
  cp -R "$work/documents" "$work/$name" && licenses >"$work/$name/THIRD_PARTY_LICENSES" &&
    go build -trimpath -buildvcs=false -o "$work/$name/" \
      -ldflags "-s -w -X $ROOT_MODULE/cmd/holdfast/internal/cli.releaseVersion=$VERSION" ./cmd/holdfast &&
    "$cyclonedx" bin -json -std -noserial -notimestamp -version "$VERSION" -output "$work/out/$name.cdx.json" "$work/$name"/holdfast* &&
    python3 scripts/add_command.py "$1/$2" "$work/clients" "$work/$name" "$work/out" &&
    cd "$work" && chmod -R u=rwX,go=rX "$name" && find "$name" -exec touch -d "@$SOURCE_DATE_EPOCH" {} + || exit
  if [ "$1" = windows ]; then
    find "$name" | sort | TZ=UTC zip -qX "out/$name.zip" -@
  else
    tar -c --sort=name --owner=0 --group=0 --numeric-owner "$name" | gzip -n >"out/$name.tar.gz"
  fi || exit
  [ "$1" = linux ] || exit 0
  cd "$name" || exit
  for format in deb rpm; do
    ARCH=$2 "$nfpm" package --config "$config" --packager "$format" --target "$work/out" >/dev/null || exit
  done
)

read -ra systems <<<"${SYSTEMS:-${supported[*]}}"
for system in "${systems[@]}"; do
  [[ " ${supported[*]} " == *" $system "* ]] || die "unknown system \"$system\" in SYSTEMS: expected some of ${supported[*]}"
done
if git rev-parse -q --verify HEAD >/dev/null 2>&1; then
  VERSION=${VERSION:-$(scripts/version.sh)}
  SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct)}
fi
[[ ${VERSION:-} =~ ^v[0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.-]+)?(\+[0-9A-Za-z.]+)?$ ]] ||
  die "the version \"${VERSION:-}\" is missing or invalid; set VERSION to one like v1.2.3"
[[ $(tar --version) == *GNU* ]] || die "tar is not GNU tar; build the release on Linux"
[[ ${systems[*]} != *windows* ]] || scripts/install.sh zip
scripts/install.sh python3 node npm

export VERSION SYSTEMS=${systems[*]} SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(date +%s)} MAINTAINER=${MAINTAINER:-Holdfast maintainers} LC_ALL=C
out=${RELEASE_DIR:-build/release} config=$PWD/scripts/nfpm.yaml nfpm=$PWD/build/${NFPM##*/}/nfpm
cyclonedx=$PWD/build/${CYCLONEDX##*/}/cyclonedx-gomod
work=$(mktemp -d "${TMPDIR:-/tmp}/holdfast-release.XXXXXX")
trap 'rm -rf "$work"' EXIT
mkdir -p "$work/out" "$out"

unset GOOS GOARCH
[[ ${systems[*]} != *linux* || -x $nfpm ]] || GOBIN=${nfpm%/*} stage "install nfpm" go install "$NFPM"
[ -x "$cyclonedx" ] || GOBIN=${cyclonedx%/*} stage "install cyclonedx-gomod" go install "$CYCLONEDX"
export CGO_ENABLED=0
stage "man pages and completions" documents
stage "Python and Node clients" scripts/clients.sh pack "$work/clients"
for system in "${systems[@]}"; do
  stage "build $VERSION for $system" build "${system%/*}" "${system#*/}"
done

# nfpm names a pre-release with a tilde. GitHub would make that a dot, and the checksums would miss the file.
for file in "$work"/out/*~*; do
  name=${file##*/}
  [ ! -e "$file" ] || mv "$file" "$work/out/${name//\~/.}"
done

# The last release is replaced only by a complete one.
rm -f "$out"/holdfast[_-]*.{tar.gz,zip,deb,rpm,whl,tgz,cdx.json}
(cd "$work/out" && sha256sum holdfast*) | tee "$out/SHA256SUMS"
mv "$work"/out/* "$out"
