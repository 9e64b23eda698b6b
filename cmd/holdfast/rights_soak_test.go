//go:build soak && linux

package main

import (
	"net/http"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/k8stest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/s3store/s3test"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// An account has exactly the rights that init --print gave. It is the environment of its processes.
type account struct {
	*testEnv
	env []string
}

func (a account) start(line string) *process {
	p := a.command("holdfast", strings.Fields(line)...)
	p.Env = append(p.Env, a.env...)
	return p.start()
}

func (a account) run(code int, line string) string {
	a.t.Helper()
	p := a.start(line)
	p.wantExit(code)
	if code == 0 && strings.Contains(p.err.String(), "refused") {
		a.t.Errorf("%s: %s", line, p.err)
	}
	return p.out.String() + p.err.String()
}

func (a account) want(code int, line, pattern string) {
	a.t.Helper()
	if got := a.run(code, line); !regexp.MustCompile(pattern).MatchString(got) {
		a.t.Errorf("%s printed %s, want %s", line, got, pattern)
	}
}

func printRights(t *testing.T, url, flags string) string {
	return account{newTestEnv(t), []string{"HOLDFAST_STORE=" + url}}.run(0, "init --print "+flags)
}

// serviceAccount applies the manifest as edit returns it.
func serviceAccount(t *testing.T, flags string, edit func(string) string) account {
	stores.SkipUnlessSelected(t, "kubernetes")
	s := k8stest.Shared(t)
	namespace := s.Namespace(t)
	s.Kubectl(t, "", "-n", namespace, "create", "serviceaccount", "app")
	s.Kubectl(t, edit(printRights(t, "k8s://"+namespace, "--account app "+flags)), "apply", "-f", "-")
	s.AwaitRight(t, namespace, "system:serviceaccount:"+namespace+":app", "create")
	token := strings.TrimSpace(s.Kubectl(t, "", "-n", namespace, "create", "token", "app"))
	return account{newTestEnv(t), []string{"HOLDFAST_STORE=" + s.URLFor(namespace, s.Kubeconfig(t, token))}}
}

func minIOAccount(t *testing.T, flags string, edit func(string) string) account {
	stores.SkipUnlessSelected(t, "s3")
	s := s3test.Shared(t)
	_, place, _ := strings.Cut(s.URL(t), "@")
	a := account{newTestEnv(t), []string{"HOLDFAST_STORE=s3://" + place, "AWS_EC2_METADATA_DISABLED=true"}}
	for name, value := range s.KeysFor(t, edit(printRights(t, "s3://"+place, flags))) {
		a.env = append(a.env, name+"="+value)
	}
	return a
}

var ceph = servertest.Once(func(tb testing.TB) *s3test.Server { return s3test.Start(tb, s3test.Options{Ceph: true}) })

func cephAccount(t *testing.T, flags string, edit func(string) string) account {
	stores.SkipUnlessSelected(t, "s3")
	s := ceph(t)
	url := strings.Replace(s.URL(t), s3test.User, s3test.Guest, 1)
	s.Do(t, http.MethodPut, s3test.Bucket+"?policy", edit(printRights(t, url, "--account "+s3test.Guest+" "+flags)))
	return account{newTestEnv(t), []string{"HOLDFAST_STORE=" + url}}
}

func TestPrintedRightsAllowEveryCommand(t *testing.T) {
	const named = "--lock app --lock Team/Lead --lock job --lock g/job --lock gate --lock pool"
	for name, grant := range map[string]func(*testing.T, string, func(string) string) account{
		"kubernetes": serviceAccount, "minio": minIOAccount, "ceph": cephAccount,
	} {
		t.Run(name+"/all", func(t *testing.T) { grant(t, "", strings.Clone).useEveryCommand() })
		t.Run(name+"/named", func(t *testing.T) {
			a := grant(t, named, strings.Clone)
			a.useEveryCommand()
			a.want(exit.Refused, "run other -- true", `cannot get .* --account app,|allow s3:PutObject on \S+/other`)
		})
	}
}

func (a account) useEveryCommand() {
	a.run(0, "init")
	a.run(0, "doctor")
	a.run(0, "run --shared app -- true")
	a.run(0, "run --limit 2 pool -- true")
	a.want(0, "elect Team/Lead -- holdfast leader --json Team/Lead", "token")

	handle := a.run(0, "acquire --ttl 1m app")
	waiter := a.start("run app -- true")
	a.run(0, "renew "+handle)
	a.want(0, "show app", "held")
	a.want(0, "ls --all", "app")
	if status, page := a.serve(a.env).get(""); status != http.StatusOK || !strings.Contains(page, "name=app") || strings.Contains(page, "refused") {
		a.t.Errorf("the console replied %d: %s", status, page)
	}
	a.run(0, "release "+handle)
	waiter.wantExit(0)
	a.run(0, "acquire --ttl 1m app")
	a.run(0, "unlock --yes --now app")

	for _, line := range []string{"latch set gate 1", "latch down gate", "latch wait gate", "run --every 1h job -- true", "jobs job", "jobs", "unlock --yes --reset job"} {
		a.run(0, line)
	}
	a.write("crontab", everySecond+"true")
	cron := a.start("cron g crontab")
	cron.awaitStderr("succeeded")
	cron.signal(syscall.SIGTERM)
	cron.wantExit(0)
}

func TestRunNeedsOnlyGetAndUpdateOnAnExistingLease(t *testing.T) {
	stores.SkipUnlessSelected(t, "kubernetes")
	s := k8stest.Start(t, k8stest.Options{Password: "secret"})
	namespace := s.Namespace(t)
	s.Do(t, http.MethodPost, k8stest.Leases(namespace), "metadata: {name: job}")
	kubectl := func(line string) string { return s.Kubectl(t, "", strings.Fields("-n "+namespace+" "+line)...) }
	kubectl("create serviceaccount app")
	kubectl("create role app --verb get,update --resource leases --resource-name job")
	kubectl("create rolebinding app --role app --serviceaccount " + namespace + ":app")
	user := "system:serviceaccount:" + namespace + ":app"
	testutil.Eventually(t, "the Role applies", func() bool { return strings.Contains(kubectl("auth can-i --list --as "+user), "[job]") })
	a := account{newTestEnv(t), []string{"HOLDFAST_STORE=" + s.URLFor(namespace, s.Kubeconfig(t, strings.TrimSpace(kubectl("create token app"))))}}
	a.want(3, "doctor", "limited to named Leases")
	a.useOnlyJob()

	// Now the account cannot find out which Leases it may use.
	kubectl("delete clusterrolebinding system:basic-user")
	review := "spec: {user: a, groups: ['system:authenticated'], resourceAttributes: {verb: create, group: authorization.k8s.io, resource: selfsubjectrulesreviews}}"
	testutil.Eventually(t, "the right has ended", func() bool {
		return strings.Contains(s.Do(t, http.MethodPost, "/apis/authorization.k8s.io/v1/subjectaccessreviews", review), `"allowed":false`)
	})
	a.useOnlyJob()
}

func (a account) useOnlyJob() {
	a.run(0, "run job -- true")
	a.run(0, "run --no-wait job -- holdfast run job -- true")
	handle := a.run(0, "acquire --ttl 1m job")
	waiter := a.start("run job -- true")
	testutil.Eventually(a.t, "the run waits", func() bool {
		show := a.start("show --json job") // It warns that it may not look for a leader.
		show.wantExit(0)
		return strings.Contains(show.out.String(), `"waiters":1`)
	})
	a.run(0, "release "+handle)
	waiter.wantExit(0)
	a.want(exit.Refused, "run other -- true", `"other" is forbidden`)
}

// On S3, the policy for these names exceeds the 2,048 characters that a session of MinIO allows.
func TestPrintedRoleForEightNamesAllowsADrill(t *testing.T) {
	flags := ""
	for _, n := range "12345678" {
		flags += " --lock=drill:" + string(n)
	}
	a := serviceAccount(t, flags, func(role string) string { return role })
	a.want(3, "drill --name drill --for 12s", "longest pause +none")
	a.run(exit.Refused, "drill --for 1s")
}

func TestPrintedRoleWorksWithOnlyAnElectorsRights(t *testing.T) {
	extras := regexp.MustCompile(`(?s), watch|      - "holdfast.values.*?\n(---)`)
	a := serviceAccount(t, "--lock app", func(role string) string { return extras.ReplaceAllString(role, "$1") })
	a.run(0, "run app -- true")
	a.want(3, "doctor", "limited to named Leases")
	a.want(exit.Refused, "elect app -- true", `holdfast.values.app-.* cannot get .* --account app,`)
}

func TestPrintedPolicyWorksWithARuleThatDemandsEncryption(t *testing.T) {
	const deny = `{"Effect": "Deny", "Action": "s3:PutObject", "Resource": "arn:aws:s3:::*", "Condition": {"Null": {"s3:x-amz-server-side-encryption": "true"}}},`
	optional := regexp.MustCompile(`,\s*\{\s*"Sid": "Optional[^}]*\}`)
	a := minIOAccount(t, "--lock app", func(policy string) string {
		return strings.Replace(optional.ReplaceAllString(policy, ""), "[", "["+deny, 1)
	})
	a.want(exit.Refused, "run app -- true", "parameters sse, ")
	for _, param := range []string{"&sse=AES256", "&sse_kms_key_id=" + s3test.KMSKey} {
		account{a.testEnv, append(a.env, a.env[0]+param)}.run(0, "elect app -- true")
	}
}
