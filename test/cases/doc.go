// Package cases contains only tests. They run on Unix and replay production failures
// of other lock libraries, which README.md lists by number. Virtual-time variants
// always run; real-time variants need the soak build tag.
package cases
