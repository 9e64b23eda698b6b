// Package gocronlock has the tests of the adapter for gocron. They are here because some of them
// use every store, which the adapter's module must not require.
package gocronlock
