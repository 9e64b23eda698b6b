//go:build soak && unix

package clients

import (
	"net/http"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func (s *site) start(command string) *exec.Cmd {
	cmd := s.command("exec " + command)
	servertest.Check(s, cmd.Start())
	s.Cleanup(func() { _ = cmd.Wait() })
	return cmd
}

func (s *site) startServer(addr, command string) *exec.Cmd {
	cmd := s.start(command)
	testutil.Eventually(s, "the server listens", func() bool { return servertest.Listening(addr) == nil })
	return cmd
}

func (s *site) awaitFile(name string) {
	testutil.Eventually(s, name+" exists", func() bool { _, err := os.Stat(s.dir + "/" + name); return err == nil })
}

const sidecarToken = "HOLDFAST_AGENT_TOKEN=dummy-token-for-tests"

func TestGunicornWorkerFinishesAfterSIGTERMToItsAgent(t *testing.T) {
	s, addr := newSite(t, "sqlite"), servertest.Addr(t)
	s.env = append(s.env, "TTL=30", "HOME="+servertest.Dir(t), "PATH="+pythonTools(t)+":"+binDir(t)+":"+os.Getenv("PATH"))
	agent := s.startServer(addr, `holdfast agent -- gunicorn --preload --workers 2 --pythonpath "$ROOT/test/clients/testdata/hosts" counter:wsgi --bind `+addr)
	var request sync.WaitGroup
	defer request.Wait()
	request.Go(func() {
		if status, body, err := fetch("http://" + addr + "/?3"); status != http.StatusOK {
			t.Errorf("got %d %q, %v", status, body, err)
		}
	})
	locks := s.client()
	testutil.Eventually(t, "a worker holds the lock", func() bool { _, err := locks.Holder(t.Context(), "k"); return err == nil })
	servertest.Check(t, agent.Process.Signal(syscall.SIGTERM))
	servertest.Check(t, agent.Wait())
	s.checkCounter(1)
}

func TestUntrustedSidecarIsNotReportedAsMissing(t *testing.T) {
	s, addr := newSite(t, "redis"), servertest.Addr(t)
	certs := servertest.NewCertificates(t, s.dir)
	s.env = append(s.env, sidecarToken, "HOLDFAST_AGENT=https://"+addr)
	s.startServer(addr, "holdfast agent --listen "+addr+" --tls-cert "+certs.CertFile()+" --tls-key "+certs.KeyFile())
	for name, variable := range map[string]string{"python": "SSL_CERT_FILE", "node": "NODE_EXTRA_CA_CERTS"} {
		if out := s.run("! " + workers[name] + " add 1"); !strings.Contains(out, "its authority in "+variable) {
			t.Errorf("%s: want advice about %s in:\n%s", name, variable, out)
		}
	}
}

func TestSidecarServesItsLeasesAfterSIGTERM(t *testing.T) {
	s, addr := newSite(t, "redis"), servertest.Addr(t)
	certs := servertest.NewCertificates(t, s.dir)
	s.env = append(s.env, sidecarToken, "HOLDFAST_AGENT=https://"+addr, "SSL_CERT_FILE="+certs.CAFile(), "NODE_EXTRA_CA_CERTS="+certs.CAFile())
	agent := s.startServer(addr, "holdfast agent --listen "+addr+" --tls-cert "+certs.CertFile()+" --tls-key "+certs.KeyFile())
	s.run(workers["node"] + " add 1")
	caller := s.start(`python3 -c 'import holdfast, os; holdfast.lock("k", ttl=3)(os.system)("touch started; sleep 8")'`)
	s.awaitFile("started")
	servertest.Check(t, agent.Process.Signal(syscall.SIGTERM))
	for _, want := range []string{"the agent is stopping", "holdfast agent -- "} {
		for name, worker := range workers {
			if out := s.run("! " + worker + " add 1"); !strings.Contains(out, want) {
				t.Errorf("%s: want %q in:\n%s", name, want, out)
			}
		}
		if agent.ProcessState == nil {
			servertest.Check(t, caller.Wait())
			servertest.Check(t, agent.Wait())
		}
	}
}

func TestKilledAgentsLockOutlastsItsCommand(t *testing.T) {
	s := newSite(t, "sqlite")
	agent := s.start(`holdfast agent -- python3 -c 'import holdfast
with holdfast.lock("k"), open("started", "wb", 0) as file:
    while True: file.write(b".")'`)
	s.awaitFile("started")
	size := func() int { text, _ := os.ReadFile(s.dir + "/started"); return len(text) }
	locks := s.client()
	time.AfterFunc(200*time.Millisecond, func() { _ = agent.Process.Kill() })
	lease, err := locks.Mutex("k", nil).Lock(t.Context())
	servertest.Check(t, err)
	defer lease.Unlock()
	before := size()
	if time.Sleep(time.Second); size() != before {
		t.Error("the command still works beside the next holder")
	}
}

func TestSIGTERMReachesAProgramBehindAWrapper(t *testing.T) {
	s := newSite(t, "redis")
	servertest.WriteFile(t, s.dir, "app.py", "import holdfast, signal, sys", "signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))",
		`with holdfast.lock("k", ttl=600) as lease: open("started", "w"); lease.ended.wait()`)
	agent := s.start(`holdfast agent -- sh -c 'python3 app.py; true'`)
	s.awaitFile("started")
	servertest.Check(t, agent.Process.Signal(syscall.SIGTERM))
	s.run("holdfast run --wait 30s k -- true")
}

func TestAgentDoesNotWaitForTheLeasesOfACrashedCommand(t *testing.T) {
	newSite(t, "sqlite").run(`holdfast agent -- python3 -c 'import holdfast, os; holdfast.lock("k", ttl=3600)(os._exit)(3)' || test $? = 3
		holdfast run --wait 30s k -- true`)
}

// Root may not read them under Docker's defaults, once the program has changed its user.
func TestAgentReleasesTheLeaseOfAProgramWhoseDescriptorsItMayNotRead(t *testing.T) {
	t.Parallel()
	if runtime.GOOS != "linux" {
		t.Skip("not applicable: only Linux shows descriptors")
	}
	const notDumpable = "ctypes.CDLL(None).prctl(4, 0, 0, 0, 0)"
	prefix, hide := "", notDumpable
	if os.Geteuid() == 0 {
		testutil.NeedCommand(t, "setpriv")
		prefix, hide = "setpriv --bounding-set=-sys_ptrace ", "os.setuid(65534)"
	}
	for _, store := range []string{"sqlite", "redis"} {
		t.Run(store, func(t *testing.T) {
			s := newSite(t, store)
			// The other user may be unable to read Python's modules, so they are loaded first.
			servertest.WriteFile(t, s.dir, "app.py", "import ctypes, encodings.idna, holdfast, os", hide, `holdfast.lock("k", ttl=3600)(os._exit)(3)`)
			s.run("timeout -s KILL 60 " + prefix + `holdfast agent -- python3 app.py || test $? = 3
				holdfast run --wait 10s k -- true`)
		})
	}
}

func TestClientsInstallFromAPathAndFromAPackage(t *testing.T) {
	s := newSite(t, "sqlite")
	servertest.WriteFile(t, s.dir, "app.py", "import holdfast", `with holdfast.lock("k") as lease: lease.check()`)
	servertest.WriteFile(t, s.dir, "app.mjs", `import { withLock } from "holdfast";`, `await withLock("k", (lease) => lease.check());`)
	s.run(`unset PYTHONPATH; mkdir clone; echo {} >package.json
		git -C "$ROOT" ls-files -co --exclude-standard clients scripts Makefile LICENSE | tar -C "$ROOT" -cT - | tar -C clone -x
		python3 -m venv venv; . venv/bin/activate
		try() { holdfast agent -- python3 app.py; holdfast agent -- node app.mjs; }
		pip install ./clone/clients/python; npm install ./clone/clients/node; try
		make -C clone clients; mv clone/build/clients/* .; pip uninstall -y holdfast-locks; npm uninstall holdfast; rm -r clone
		pip install --no-index ./*.whl; npm install --offline ./*.tgz; try`)
}
