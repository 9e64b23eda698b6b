// Package urls tests store URLs, and the files that they name, across all stores.
package urls
