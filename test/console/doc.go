// Package console has the tests of the web console. They are here because some of them use every
// store, which the root module must not require.
package console
