//go:build unix

package commands

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// A manifest has the fields of the kinds that the guide uses.
type manifest struct {
	APIVersion string `yaml:"apiVersion"`
	Kind       string
	Metadata   struct{ Name string }
	Data       map[string]string
	Spec       struct {
		podSpec `yaml:",inline"`

		Schedule    string
		TimeZone    string `yaml:"timeZone"`
		JobTemplate struct {
			Spec struct {
				BackoffLimit int `yaml:"backoffLimit"`
				Template     podTemplate
			}
		} `yaml:"jobTemplate"`

		Replicas int
		Selector struct {
			MatchLabels map[string]string `yaml:"matchLabels"`
		}
		Template podTemplate
	}
}

type podTemplate struct {
	Metadata struct{ Labels map[string]string }
	Spec     podSpec
}

type podSpec struct {
	RestartPolicy  string `yaml:"restartPolicy"`
	GracePeriod    int    `yaml:"terminationGracePeriodSeconds"`
	Containers     []container
	InitContainers []container `yaml:"initContainers"`
	Volumes        []struct {
		Name      string
		ConfigMap struct{ Name string } `yaml:"configMap"`
	}
}

type container struct {
	Name, Image   string
	RestartPolicy string `yaml:"restartPolicy"`
	Command       []string
	Env           []struct{ Name, Value string }
	EnvFrom       []struct {
		SecretRef struct{ Name string } `yaml:"secretRef"`
	} `yaml:"envFrom"`
	VolumeMounts []struct {
		Name      string
		MountPath string `yaml:"mountPath"`
	} `yaml:"volumeMounts"`
	Startup   probe `yaml:"startupProbe"`
	Liveness  probe `yaml:"livenessProbe"`
	Readiness probe `yaml:"readinessProbe"`
}

type probe struct {
	Exec    struct{ Command []string }
	HTTPGet struct {
		Path string
		Port int
	} `yaml:"httpGet"`
	Period   int `yaml:"periodSeconds"`
	Timeout  int `yaml:"timeoutSeconds"`
	Failures int `yaml:"failureThreshold"`
}

func commandLine(words []string) (line string) {
	for _, word := range words {
		line += quote(word) + " "
	}
	return line
}

// enter sets the variables of a container, and returns its command.
func (p *page) enter(c container) string {
	p.sh("unset HOLDFAST_STORE HOLDFAST_REDIS_PASSWORD HOLDFAST_AGENT_TOKEN")
	for _, from := range c.EnvFrom {
		p.sh(". ./" + from.SecretRef.Name + ".secret")
	}
	for _, variable := range c.Env {
		p.sh("export " + variable.Name + "=" + quote(variable.Value))
	}
	return commandLine(c.Command)
}

// startContainer returns once the container's probes succeed. The result stops it.
func (p *page) startContainer(c container) (stop func()) {
	pid := p.sh(p.enter(c) + ">" + c.Name + ".log 2>&1 & printf $!")
	for _, probe := range []probe{c.Startup, c.Liveness, c.Readiness} {
		if probe.Exec.Command != nil {
			p.await(commandLine(probe.Exec.Command))
		} else if get := probe.HTTPGet; get.Path != "" {
			p.await(fmt.Sprintf("curl -fsS http://:%d%s", get.Port, get.Path))
		}
	}
	return func() { p.sh("kill " + pid + "; wait " + pid) }
}

// checkCron runs the daemon on a ConfigMap, which then changes so that its job is due.
func (p *page) checkCron(pod podSpec, configMaps map[string]map[string]string) {
	c := pod.Containers[0]
	if c.VolumeMounts[0].Name != pod.Volumes[0].Name {
		p.t.Error("the container does not mount the volume")
	}
	mount := func(schedule string) {
		for name, text := range configMaps[pod.Volumes[0].ConfigMap.Name] {
			p.file(p.rewrite(c.VolumeMounts[0].MountPath+"/"+name), strings.Replace(p.rewrite(text), "@hourly", schedule, 1))
		}
	}
	mount("@hourly")
	defer p.startContainer(c)()
	mount("* * * * * * *")
	p.await("grep -q succeeded cron.log")
}

// fakeKubectl accepts only "create secret generic NAME", and writes the script NAME.secret,
// which exports the secret's keys.
const fakeKubectl = `
[ "$1 $2 $3" = "create secret generic" ] || exit 1
exec >"$4.secret"
shift 4
for flag; do
	pair=${flag#*=}
	case $flag in
	--from-literal=*) echo "export '$pair'" ;;
	--from-file=*) echo "export '${pair%%=*}=$(cat "${pair#*=}")'" ;;
	*) exit 1 ;;
	esac
done`

func TestContainersGuide(t *testing.T) {
	t.Parallel()
	const password = "a password"
	p := openPage(t, "guides/containers.md")
	p.replace("redis.example:6379", redistest.Start(t, redistest.Spec{Password: password}).Addr())
	p.replace("/app/", "./")
	p.freezeSchedule("0 * * * *", "%s")
	p.replace("/etc/holdfast", "./mount")
	p.replace(":8080", servertest.Addr(t))
	p.replace("127.0.0.1:7421", servertest.Addr(t))
	p.tools("curl")
	p.file("redis-password", password+"\n")
	p.program("kubectl", fakeKubectl)
	p.program("openssl", "echo 0123456789abcdef0123456789abcdef")
	p.program("./report", blockingJob)
	p.program("./scheduler", blockingJob)
	p.program("./web", `curl -fsS -X PUT -H "Authorization: Bearer $HOLDFAST_AGENT_TOKEN" -d '{"name": "a", "ttl": 3}' "$HOLDFAST_AGENT/v1/leases/$HOLDFAST_AGENT_TOKEN"`)
	manifests := p.blocks("yaml")
	p.blocks("dockerfile") // test/clients runs the entry point, with the other recipes.
	p.run()

	configMaps := map[string]map[string]string{}
	for _, text := range manifests {
		var m manifest
		decoder := yaml.NewDecoder(strings.NewReader(text))
		decoder.KnownFields(true)
		servertest.Check(t, decoder.Decode(&m))
		if !maps.Equal(m.Spec.Selector.MatchLabels, m.Spec.Template.Metadata.Labels) {
			t.Error("the Deployment does not select its own pods")
		}
		switch kind := m.APIVersion + " " + m.Kind + " " + m.Metadata.Name; kind {
		case "v1 ConfigMap crontab":
			configMaps[m.Metadata.Name] = m.Data
		case "apps/v1 Deployment cron":
			p.checkCron(m.Spec.Template.Spec, configMaps)
		case "batch/v1 CronJob report":
			p.checkScheduledJob(p.enter(m.Spec.JobTemplate.Spec.Template.Spec.Containers[0]))
		case "apps/v1 Deployment scheduler":
			p.checkElectedService(p.enter(m.Spec.Template.Spec.Containers[0]), "scheduler")
		case "v1 Pod web":
			stop := p.startContainer(m.Spec.InitContainers[0])
			p.await(p.enter(m.Spec.Containers[0]) + "| grep -q token")
			stop()
		default:
			t.Errorf("unknown manifest %s", kind)
		}
	}
}
