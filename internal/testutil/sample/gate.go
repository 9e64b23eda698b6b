//go:build !soak

package sample

const soak = false
