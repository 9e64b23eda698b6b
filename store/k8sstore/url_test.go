package k8sstore

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
)

func TestURLSelectsNamespaceAndSettings(t *testing.T) {
	for url, want := range map[string]string{"kubernetes://": "", "k8s://?expiry=clock": "", "K8S://jobs/": "jobs", "k8s://123": "123", "k8s://redis": "redis"} {
		if c, err := parseURL(url); err != nil || c.namespace != want || c.observed {
			t.Errorf("%s: %+v, %v", url, c, err)
		}
	}
	c, err := parseURL("k8s://a?kubeconfig=/k&context=admin%40arn:aws:cluster/x&server=[::1]:6443/k8s/&expiry=observed&timeout=7s")
	if q := c.query; err != nil || q.File != "/k" || q.Context != "admin@arn:aws:cluster/x" || q.Server != "https://[::1]:6443/k8s" || !c.observed || c.timeout != 7*time.Second {
		t.Errorf("%+v, %v", c, err)
	}
}

func TestBadURLIsExplained(t *testing.T) {
	for url, want := range map[string]string{
		"etcd://a":                              "must start with",
		"k8s://me:hunter2@a":                    "cannot have a user",
		"k8s://a:6443":                          "parameter server",
		"k8s://a,b":                             "one namespace",
		"k8s:///a":                              "one namespace",
		"k8s://Jobs":                            "lower-case",
		"k8s://a.example":                       "lower-case",
		"k8s://$NAMESPACE":                      "variable",
		"k8s://?namespace=a":                    "kubernetes://NAMESPACE",
		"k8s://a?token=hunter2":                 "parameter",
		"k8s://a?context=":                      "is empty",
		"k8s://a?context=a&context=b":           "context",
		"k8s://a?expiry=never":                  "clock or observed",
		"k8s://a?timeout=3":                     "timeout",
		"k8s://a?server=ftp://h":                "https://HOST:PORT",
		"k8s://a?server=https://me:hunter2%40h": "https://HOST:PORT",
	} {
		_, err := Manifest(url)
		wantError(t, err, holdfast.ErrInvalid, want)
	}
}

func TestNewChecksItsArguments(t *testing.T) {
	_, err := New(nil, "127.0.0.1", "a", nil)
	wantError(t, err, holdfast.ErrInvalid, "nil")
	_, err = New(&http.Client{}, "", "a", nil)
	wantError(t, err, holdfast.ErrInvalid, "address")
	for _, namespace := range []string{"", "a/../b", strings.Repeat("a", 64)} {
		_, err = New(&http.Client{}, "127.0.0.1", namespace, nil)
		wantError(t, err, holdfast.ErrInvalid, "namespace")
	}
}

func TestManifestHasOnlyTheNamespaceOfTheURL(t *testing.T) {
	if m, err := Manifest("k8s://no?kubeconfig=/missing"); err != nil || strings.Count(m, `namespace: "no"`) != 2 {
		t.Errorf("%s, %v", m, err)
	}
	if m, err := Manifest("k8s://"); err != nil || strings.Contains(m, "namespace") {
		t.Errorf("%s, %v", m, err)
	}
}
