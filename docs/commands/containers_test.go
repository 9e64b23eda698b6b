//go:build unix

package commands

import (
	"maps"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/holdfast-go/holdfast/test/testutil/redistest"
	"github.com/holdfast-go/holdfast/test/testutil/servertest"
)

// A manifest has the fields of a CronJob or a Deployment that the guide uses.
type manifest struct {
	APIVersion string `yaml:"apiVersion"`
	Kind       string
	Metadata   struct{ Name string }
	Spec       struct {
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
	Spec     struct {
		RestartPolicy string `yaml:"restartPolicy"`
		GracePeriod   int    `yaml:"terminationGracePeriodSeconds"`
		Containers    []struct {
			Name, Image string
			Command     []string
			EnvFrom     []struct {
				SecretRef struct{ Name string } `yaml:"secretRef"`
			} `yaml:"envFrom"`
		}
	}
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
	p.file("redis-password", password+"\n")
	p.program("kubectl", fakeKubectl)
	p.program("./report", blockingJob)
	p.program("./scheduler", blockingJob)
	manifests := p.blocks("yaml")
	p.run()

	// command sets the variables of a pod's container, and returns its command.
	command := func(pod podTemplate) string {
		c := pod.Spec.Containers[0]
		p.sh(". ./" + c.EnvFrom[0].SecretRef.Name + ".secret && [ -n \"$HOLDFAST_STORE\" ]")
		var words []string
		for _, word := range c.Command {
			words = append(words, quote(word))
		}
		return strings.Join(words, " ")
	}
	for _, text := range manifests {
		var m manifest
		decoder := yaml.NewDecoder(strings.NewReader(text))
		decoder.KnownFields(true)
		servertest.Check(t, decoder.Decode(&m))
		switch kind := m.APIVersion + " " + m.Kind; kind {
		case "batch/v1 CronJob":
			p.checkScheduledJob(command(m.Spec.JobTemplate.Spec.Template))
		case "apps/v1 Deployment":
			if !maps.Equal(m.Spec.Selector.MatchLabels, m.Spec.Template.Metadata.Labels) {
				t.Error("the Deployment does not select its own pods")
			}
			p.checkElectedService(command(m.Spec.Template), "scheduler")
		default:
			t.Errorf("unknown kind %s", kind)
		}
	}
}
