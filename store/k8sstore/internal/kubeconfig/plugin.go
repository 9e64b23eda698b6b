package kubeconfig

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lazyregexp"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/textfile"
	"github.com/holdfast-go/holdfast/store/internal/httpcall"
)

const (
	pluginGroup = "client.authentication.k8s.io/"
	pluginLimit = time.Minute // of one run
)

// providerOutage matches how programs in Go and Python report a network error or a failing
// server. A plugin's exit status does not tell those from a refusal.
var providerOutage = lazyregexp.New(`(?i)dial tcp|connection (refused|reset|aborted)|(i/o|handshake|connect|read) timeout|` +
	`could not connect|max retries exceeded|too many requests|internal server error|bad gateway|service ?unavailable|gateway timeout`)

// A plugin is a program that prints credentials.
type plugin struct {
	Command     string
	Args        []string
	Env         []struct{ Name, Value string }
	APIVersion  string `yaml:"apiVersion"`
	InstallHint string `yaml:"installHint"`
	ClusterInfo bool   `yaml:"provideClusterInfo"`
	Interactive string `yaml:"interactiveMode"`
}

// run adds the plugin's credentials to cr. The plugin gets no standard input, which belongs
// to the user's program.
func (p *plugin) run(ctx context.Context, cl cluster, cr *credentials) error {
	info, err := p.info(cl, cr.ca)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, pluginLimit)
	defer cancel()
	cmd := exec.CommandContext(ctx, p.Command, p.Args...)
	cmd.Env = append(os.Environ(), "KUBERNETES_EXEC_INFO="+info)
	for _, v := range p.Env {
		cmd.Env = append(cmd.Env, v.Name+"="+v.Value)
	}
	isolate(cmd)
	var stdout, stderr output
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	cmd.WaitDelay = time.Second // A child, such as a browser, can keep the pipes open.
	if err := cmd.Start(); err != nil {
		return lockerr.Invalid("the kubeconfig's exec plugin cannot start: %w; %s", err, cmp.Or(httpcall.Text(p.InstallHint), "install it, or correct its command"))
	}
	failed := func(cause string) error {
		if line := p.complaint(stderr); line != "" {
			cause += ": " + line
		}
		if providerOutage().Match(stderr) {
			return fmt.Errorf("%w: the exec plugin %q %s; check its identity provider", driver.ErrUnavailable, p.Command, cause)
		}
		return fmt.Errorf("%w: the exec plugin %q %s; log in, and check that kubectl works", driver.ErrRefused, p.Command, cause)
	}
	// After any other error, the output decides: a program that collects all of its children, as
	// "holdfast run" does, may have taken the exit status.
	if err := cmd.Wait(); ctx.Err() != nil {
		return failed("did not finish within a minute")
	} else if errors.As(err, new(*exec.ExitError)) {
		return failed("failed with " + err.Error())
	}
	var reply struct {
		Status struct {
			Token, ClientCertificateData, ClientKeyData string
			ExpirationTimestamp                         time.Time
		}
	}
	s := &reply.Status
	parsed := json.Unmarshal([]byte(textfile.Decode(string(stdout))), &reply) == nil
	hasCredential := s.Token != "" || s.ClientCertificateData != ""
	if !parsed || !hasCredential {
		return failed("printed no ExecCredential with a token or certificate")
	}
	cr.token, cr.cert, cr.key, cr.expires = s.Token, s.ClientCertificateData, s.ClientKeyData, s.ExpirationTimestamp
	return nil
}

// info returns the value of KUBERNETES_EXEC_INFO.
func (p *plugin) info(cl cluster, ca string) (string, error) {
	switch {
	case p.APIVersion != pluginGroup+"v1" && p.APIVersion != pluginGroup+"v1beta1":
		return "", lockerr.Invalid("the exec plugin's apiVersion is not supported; use %sv1 or v1beta1", pluginGroup)
	case p.Interactive == "Always":
		return "", lockerr.Invalid("the exec plugin has interactiveMode: Always, but gets no terminal; log in with kubectl, and use IfAvailable")
	}
	spec := map[string]any{"interactive": false}
	if p.ClusterInfo {
		details := map[string]any{
			"server": cl.Server, "tls-server-name": cl.ServerName, "insecure-skip-tls-verify": cl.Insecure,
			"certificate-authority-data": []byte(ca), "proxy-url": cl.Proxy,
		}
		for _, e := range cl.Extensions {
			if e.Name == pluginGroup+"exec" {
				details["config"] = e.Extension
			}
		}
		spec["cluster"] = details
	}
	b, err := json.Marshal(map[string]any{"apiVersion": p.APIVersion, "kind": "ExecCredential", "spec": spec})
	if err != nil {
		return "", lockerr.Invalid("the cluster's extension %sexec cannot be written as JSON; correct the kubeconfig", pluginGroup)
	}
	return string(b), nil
}

// complaint returns the last line of standard error. It hides the plugin's own settings, among
// which there is often a client secret.
func (p *plugin) complaint(stderr output) string {
	text := strings.TrimSpace(textfile.Decode(string(stderr)))
	if textfile.Check(text) != nil { // A secret in another encoding would not be found.
		return ""
	}
	hide := func(value string) {
		if len(value) >= 8 && value[0] != '-' {
			text = strings.ReplaceAll(text, value, "…")
		}
	}
	for _, v := range p.Env {
		hide(v.Value)
	}
	for _, arg := range p.Args {
		_, value, _ := strings.Cut(arg, "=")
		hide(arg)
		hide(value)
	}
	return httpcall.Text(text[strings.LastIndexByte(text, '\n')+1:])
}

// output keeps the first mebibyte that is written to it.
type output []byte

func (o *output) Write(b []byte) (int, error) {
	*o = append(*o, b[:min(len(b), 1<<20-len(*o))]...)
	return len(b), nil
}
