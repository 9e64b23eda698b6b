// Package miniredis tests the Redis store and redisfence on miniredis, with which many programs
// run their own tests. It has another Lua than Redis, and lacks some commands.
package miniredis
