// Package network tests what calls report on slow and broken links, on every store that has
// servers. Its tests run in the soak.
package network
