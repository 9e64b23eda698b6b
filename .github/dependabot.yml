version: 2
updates:
  # Three of the development modules require the root, so all are updated together.
  - package-ecosystem: gomod
    directories: [/, /bench, /interop, /interop/drivers/clientgo, /test/browser, /test/orm]
    schedule:
      interval: weekly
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
