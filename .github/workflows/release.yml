# Publishes the version of a tag. RELEASING.md lists what the owner must set up first.
#
# The image goes first, because npm and PyPI never take a version twice. npm is next, because it
# has more reasons to refuse a package. A job that has failed can be run again.
# test/packages runs the steps that have a name.
name: Release

on:
  push:
    tags:
      - v[0-9]+.[0-9]+.[0-9]+
      - v[0-9]+.[0-9]+.[0-9]+-rc.[0-9]+

permissions:
  contents: read

jobs:
  gate:
    uses: ./.github/workflows/gate.yml

  packages:
    needs: gate
    uses: ./.github/workflows/packages.yml

  image:
    needs: packages
    runs-on: ubuntu-latest
    timeout-minutes: 20
    environment: release
    permissions:
      contents: read
      packages: write
      id-token: write
      attestations: write
      artifact-metadata: write
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: release
          path: release
      - name: Unpack the commands for the image
        run: |
          for archive in release/holdfast_*_linux_*.tar.gz; do
            arch=$(basename "${archive##*_}" .tar.gz)
            mkdir -p "image/release/$arch"
            tar -xzf "$archive" --strip-components=1 -C "image/release/$arch"
          done
      - run: docker build --build-context build=image -t holdfast .
      - run: docker run --rm holdfast run demo -- echo hello
      - uses: docker/setup-qemu-action@v4
      - uses: docker/setup-buildx-action@v4
      - uses: docker/login-action@v4
        with:
          registry: ghcr.io
          username: ${{ github.actor }}
          password: ${{ github.token }}
      - id: names
        uses: docker/metadata-action@v6
        with:
          images: ghcr.io/${{ github.repository }}
          tags: type=semver,pattern={{version}}
      - id: push
        uses: docker/build-push-action@v7
        with:
          context: .
          build-contexts: build=image
          platforms: linux/amd64,linux/arm64
          tags: ${{ steps.names.outputs.tags }}
          labels: ${{ steps.names.outputs.labels }}
          sbom: true
          push: true
      - uses: actions/attest@v4
        with:
          subject-name: ghcr.io/${{ github.repository }}
          subject-digest: ${{ steps.push.outputs.digest }}
          push-to-registry: true

  npm:
    needs: image
    runs-on: ubuntu-latest
    timeout-minutes: 15
    environment: release
    permissions:
      id-token: write
    steps:
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: actions/download-artifact@v8
        with:
          name: release
          path: release
      - name: Publish to npm
        env:
          NPM_CONFIG_PROVENANCE: "true"
        run: |
          version=${GITHUB_REF_NAME#v} tag=latest
          [[ $version != *-* ]] || tag=next
          # The client comes last, so that it never names a package that is missing or a stranger's.
          for file in ./release/holdfast-[a-z]*.tgz ./release/holdfast-[0-9]*.tgz; do
            published=$(npm view "$(basename "$file" "-$version.tgz")@$version" dist.shasum 2>/dev/null || true)
            if [ "$published" != "$(sha1sum "$file" | cut -d ' ' -f 1)" ]; then
              npm publish --access public --tag "$tag" "$file"
            fi
          done

  pypi:
    needs: npm
    runs-on: ubuntu-latest
    timeout-minutes: 15
    environment: release
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: release
          path: release
      - name: Select the wheels for PyPI
        run: |
          mkdir dist
          cp release/*.whl dist
          rm dist/*-freebsd_*.whl # PyPI has no tag for FreeBSD.
      - uses: pypa/gh-action-pypi-publish@release/v1
        with:
          skip-existing: true

  github:
    needs: pypi
    runs-on: ubuntu-latest
    timeout-minutes: 15
    environment: release
    permissions:
      contents: write
      id-token: write
      attestations: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: release
          path: release
      - uses: actions/attest@v4
        with:
          subject-path: release/*
      - env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
          PRERELEASE: ${{ contains(github.ref_name, '-') }}
        run: |
          gh release create "$GITHUB_REF_NAME" release/* --verify-tag --prerelease="$PRERELEASE" \
            --notes "See the [changelog]($GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/CHANGELOG.md)."
