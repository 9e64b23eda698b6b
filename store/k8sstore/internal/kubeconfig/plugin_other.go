//go:build !unix

package kubeconfig

import "os/exec"

func isolate(*exec.Cmd) {}
