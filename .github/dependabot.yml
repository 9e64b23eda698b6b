version: 2
updates:
  # Each Go requirement applies to every user, so only an advisory raises one: the limit of 0
  # turns off the other updates. Four development modules require the root, so all go together.
  - package-ecosystem: gomod
    directories: [/, /bench, /interop, /interop/drivers/clientgo, /test/browser, /test/orm]
    schedule:
      interval: weekly
    open-pull-requests-limit: 0
    groups:
      go:
        applies-to: security-updates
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
