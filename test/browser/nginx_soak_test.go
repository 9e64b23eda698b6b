//go:build soak

package browser

import (
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/holdfast-go/holdfast/console"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// fromGuide returns the first group of the pattern in a guide.
func fromGuide(t *testing.T, page, pattern string) string {
	guide, err := os.ReadFile("../../docs/guides/" + page)
	servertest.Check(t, err)
	m := regexp.MustCompile(pattern).FindSubmatch(guide)
	if m == nil {
		t.Fatalf("%s has no %s", page, pattern)
	}
	return string(m[1])
}

// A proxiedSite is the command on an embedded store, behind nginx on plain HTTP.
type proxiedSite struct {
	t                      *testing.T
	host, url              string // in the browser
	upstream, store, token string
}

// newProxiedSite starts nginx with the block of the guide. An upstream path of "/" makes it strip
// the public path.
func newProxiedSite(t *testing.T, upstreamPath string) *proxiedSite {
	addr, dir := servertest.Addr(t), servertest.Dir(t)
	s := &proxiedSite{
		t: t, host: plainHost + ":" + servertest.Port(addr), upstream: servertest.Addr(t),
		store: "sqlite:" + servertest.Dir(t), token: console.NewToken(),
	}
	s.url = "http://" + s.host + fromGuide(t, "console.md", `--public-url http://[^/]+(\S+)`)
	location := regexp.MustCompile(`http://[^/;]+`).ReplaceAllString(fromGuide(t, "console.md", "```nginx([^`]+)"), "http://"+s.upstream+upstreamPath)
	config := servertest.WriteFile(t, dir, "nginx.conf",
		"daemon off; master_process off; pid pid; events {}",
		"http { access_log off; client_body_temp_path a; proxy_temp_path b; fastcgi_temp_path c; uwsgi_temp_path d; scgi_temp_path e;",
		"server { listen "+addr+";", location,
		`location = /form { default_type text/html; return 200 '<form method=post action="`+s.url+`login"><input name=token value=`+s.token+`><button>'; }`,
		"} }")
	servertest.Start(t, &servertest.Process{
		Path: servertest.Program(t, "HOLDFAST_NGINX", "nginx", "/usr/sbin/nginx"), Args: []string{"-p", dir, "-e", "stderr", "-c", config},
		Dir: dir, Ready: func() error { return servertest.Listening(addr) },
	})
	return s
}

func (s *proxiedSite) start(args ...string) *servertest.Process {
	return servertest.Start(s.t, &servertest.Process{
		Path: servertest.Command(s.t), Args: args, Dir: servertest.Dir(s.t),
		Env: []string{"HOLDFAST_STORE=" + s.store, "HOLDFAST_CONSOLE_TOKEN=" + s.token},
	})
}

func (s *proxiedSite) serve(flags ...string) *servertest.Process {
	p := s.start(append([]string{"serve", "--listen", s.upstream, "--allow-revoke", "--refresh", "200ms"}, flags...)...)
	servertest.Check(s.t, p.Await(func() error { return servertest.Listening(s.upstream) }))
	return p
}

func (s *proxiedSite) signIn() *tab {
	b := newTab(s.t)
	b.open(s.url)
	b.follow(chromedp.SendKeys(chromedp.CSS("#token"), s.token+kb.Enter))
	return b
}

func TestOperatorWorksThroughNginx(t *testing.T) {
	for name, upstreamPath := range map[string]string{"path kept": "", "path stripped": "/"} {
		t.Run(name, func(t *testing.T) {
			s := newProxiedSite(t, upstreamPath)
			server := s.serve("--public-url", s.url)
			backup := s.start("run", "db:backup", "--", "sleep", "600")
			encoder := s.start("run", "--limit", "2", "encoders", "--", "sleep", "600")
			b := s.signIn()
			b.want("location.href", s.url)
			b.awaitLocks("db:backup", "encoders")

			b.do(chromedp.SendKeys(chromedp.CSS("select[name=kind]"), "s"))
			b.awaitLocks("encoders")
			b.want("location.href", s.url+"?kind=semaphore")
			b.click("a.brand")
			b.do(chromedp.SendKeys(searchBox, strconv.Itoa(backup.Pid())))
			b.awaitLocks("db:backup")

			b.click("a.who")
			b.awaitText("1 hold")
			b.click("a.danger")
			b.click("button.destroy")
			b.awaitText("The hold was revoked.")
			testutil.Eventually(t, "the revoked run has ended", func() bool { return !backup.Running() })
			if !encoder.Running() {
				t.Errorf("another run has ended: %s", encoder.Log())
			}
			if log := server.Log(); !strings.Contains(log, "forwarded_for=127.0.0.1 lock=db:backup") {
				t.Errorf("the log lacks the visitor's address: %s", log)
			}

			b.open("http://127.0.0.1:" + servertest.Port(s.host) + "/form") // another site
			b.click("button")
			b.awaitText("Forbidden")
		})
	}
}

func TestNginxWithoutPublicURLIsExplained(t *testing.T) {
	s := newProxiedSite(t, "/")
	s.serve()
	b := s.signIn()
	b.awaitText("The form came from " + s.host + ", but was sent to " + s.upstream)
	b.shoot("proxy-refused")

	s = newProxiedSite(t, "")
	s.serve()
	b.open(s.url)
	b.awaitText("--public-url")
}
