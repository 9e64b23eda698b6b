# The deb and rpm packages. scripts/release.sh runs nfpm in the folder of an archive's files.
name: holdfast
arch: ${ARCH}
version: ${VERSION}
section: utils
priority: optional
maintainer: ${MAINTAINER}
homepage: https://github.com/holdfast-go/holdfast
license: Apache-2.0
description: |-
  Run commands under a distributed lock
  Holdfast runs a command while it holds a lock in a SQLite store, or in
  Redis, PostgreSQL, MySQL, MongoDB, ZooKeeper, etcd, Kubernetes or S3. It also
  lists and revokes locks, and serves a web console for them.
umask: 0o022
rpm:
  buildhost: localhost # The default is the name of the machine.
contents:
  - {src: holdfast, dst: /usr/bin/holdfast}
  - {src: man/*.1.gz, dst: /usr/share/man/man1/}
  - {src: completions/holdfast.bash, dst: /usr/share/bash-completion/completions/holdfast}
  - {src: completions/holdfast.fish, dst: /usr/share/fish/vendor_completions.d/holdfast.fish}
  - {src: completions/_holdfast, dst: /usr/share/zsh/vendor-completions/_holdfast, packager: deb}
  - {src: completions/_holdfast, dst: /usr/share/zsh/site-functions/_holdfast, packager: rpm}
  # Minimal systems leave out /usr/share/doc, so only the manual's link to the script is there.
  - {dst: /usr/share/holdfast, type: dir}
  - {src: scripts/sentinel-failover.sh, dst: /usr/share/holdfast/sentinel-failover.sh}
  - {dst: /usr/share/doc/holdfast, type: dir}
  - {dst: /usr/share/doc/holdfast/scripts, type: dir}
  - {src: ../../../holdfast/sentinel-failover.sh, dst: /usr/share/doc/holdfast/scripts/sentinel-failover.sh, type: symlink}
  - {src: ./*.md, dst: /usr/share/doc/holdfast/}
  - {src: docs, dst: /usr/share/doc/holdfast/docs, type: tree}
  - {src: monitor, dst: /usr/share/doc/holdfast/monitor, type: tree}
  - {src: bench, dst: /usr/share/doc/holdfast/bench, type: tree}
  - {src: clients, dst: /usr/share/doc/holdfast/clients, type: tree}
  - {src: cmd, dst: /usr/share/doc/holdfast/cmd, type: tree}
  - {src: console, dst: /usr/share/doc/holdfast/console, type: tree}
  - {src: driver, dst: /usr/share/doc/holdfast/driver, type: tree}
  - {src: examples, dst: /usr/share/doc/holdfast/examples, type: tree}
  - {src: internal, dst: /usr/share/doc/holdfast/internal, type: tree}
  - {src: scheduler, dst: /usr/share/doc/holdfast/scheduler, type: tree}
  - {src: store, dst: /usr/share/doc/holdfast/store, type: tree}
  - {src: test, dst: /usr/share/doc/holdfast/test, type: tree}
  - {src: LICENSE, dst: /usr/share/doc/holdfast/LICENSE}
  - {src: LICENSE, dst: /usr/share/doc/holdfast/copyright}
  - {src: THIRD_PARTY_LICENSES, dst: /usr/share/doc/holdfast/THIRD_PARTY_LICENSES}
