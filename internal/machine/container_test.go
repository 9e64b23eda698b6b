package machine

import (
	"testing"
	"testing/fstest"
)

func TestInContainer(t *testing.T) {
	t.Setenv("container", "")
	t.Setenv("KUBERNETES_SERVICE_HOST", "")
	file := &fstest.MapFile{}
	for name, c := range map[string]struct {
		root fstest.MapFS
		want bool
	}{
		"bare":       {fstest.MapFS{"proc/self/cgroup": {Data: []byte("0::/user.slice/session.scope\n")}}, false},
		"no proc":    {fstest.MapFS{}, false},
		"docker":     {fstest.MapFS{".dockerenv": file}, true},
		"podman":     {fstest.MapFS{"run/.containerenv": file}, true},
		"kubernetes": {fstest.MapFS{"proc/self/cgroup": {Data: []byte("1:cpu:/kubepods/pod1/c1\n")}}, true},
	} {
		if got := InContainer(c.root); got != c.want {
			t.Errorf("%s: InContainer = %v, want %v", name, got, c.want)
		}
	}
	for _, name := range []string{"container", "KUBERNETES_SERVICE_HOST"} {
		t.Setenv(name, "set")
		if !InContainer(fstest.MapFS{}) {
			t.Errorf("InContainer = false with $%s set, want true", name)
		}
		t.Setenv(name, "")
	}
}
