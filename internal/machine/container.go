// Package machine detects a container and an overloaded machine.
package machine

import (
	"io/fs"
	"os"
	"slices"
	"strings"
)

// Root is the file system that shows the machine's load and signs of a container.
var Root fs.FS = os.DirFS("/")

// InContainer reports whether root looks like a container's file system. An embedded
// store there is not shared with processes outside the container.
func InContainer(root fs.FS) bool {
	for _, marker := range []string{".dockerenv", "run/.containerenv"} {
		if _, err := fs.Stat(root, marker); err == nil {
			return true
		}
	}
	if os.Getenv("container") != "" { // podman, systemd-nspawn, lxc
		return true
	}
	if InPod() { // With cgroup v2, a pod cannot see its group's name.
		return true
	}
	groups, err := fs.ReadFile(root, "proc/self/cgroup")
	if err != nil {
		return false
	}
	runtimes := []string{"docker", "kubepods", "containerd", "libpod", "lxc"}
	return slices.ContainsFunc(runtimes, func(name string) bool { return strings.Contains(string(groups), name) })
}

// InPod reports whether the process runs in a Kubernetes pod.
func InPod() bool { return os.Getenv("KUBERNETES_SERVICE_HOST") != "" }
