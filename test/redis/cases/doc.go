// Package cases has the parts of the cases in test/promises/README.md that concern only Redis.
// Its tests run in the soak.
package cases
