version: 2
updates:
  # The modules must agree on each version, so all go together. Dependabot cannot tidy the
  # command's module: run make tidy on its branch.
  - package-ecosystem: gomod
    directories: ["/", "/**/*"]
    schedule:
      interval: monthly
    # CONTRIBUTING.md gives the reasons.
    ignore:
      - dependency-name: go.etcd.io/etcd/*
        update-types: [version-update:semver-minor]
      - dependency-name: modernc.org/libc
    groups:
      go:
        patterns: ["*"]
  - package-ecosystem: npm
    directory: /clients/node
    schedule:
      interval: monthly
    groups:
      node:
        patterns: ["*"]
  # This covers tools.txt.
  - package-ecosystem: pip
    directory: /clients/python
    schedule:
      interval: monthly
    groups:
      python:
        patterns: ["*"]
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
  - package-ecosystem: docker
    directory: /
    schedule:
      interval: monthly
