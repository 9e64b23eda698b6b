// Package emulation tests the release's command for linux/arm64 under QEMU, and the one for
// windows/amd64 under Wine.
//
// Each test builds its release and then runs again in new namespaces. They have no network but
// loopback, keep the handler for Arm programs from the rest of the machine, and end all of their
// processes with the test.
package emulation
