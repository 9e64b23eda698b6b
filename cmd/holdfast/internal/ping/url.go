// Package ping implements --ping. It reports the runs of a job to a monitor that has the pinging
// API of Healthchecks.
//
// Whoever has the URL can silence the monitor, so no text of this package repeats a part of it.
package ping

import (
	"errors"
	"net/url"
	"strings"
)

// minKeyBytes is less than a UUID or a ping key has, and more than a word such as "ping".
const minKeyBytes = 16

// A URL identifies a job to its monitor.
type URL struct{ url *url.URL }

// Parse validates the value of --ping.
func Parse(text string) (*URL, error) {
	text = strings.TrimSpace(text)
	if text == "" {
		return nil, errors.New("--ping is empty; is a variable unset?")
	}
	u, err := url.Parse(text) // Its error quotes the text.
	isHTTP := err == nil && (u.Scheme == "http" || u.Scheme == "https")
	if !isHTTP || u.Hostname() == "" || strings.Contains(text, " ") {
		return nil, errors.New("invalid --ping: expected a URL such as https://hc-ping.com/UUID")
	}
	// A monitor that takes the outcome from the query would count a failure as a success.
	if query := u.Query(); query.Has("state") || query.Has("status") {
		return nil, errors.New("the URL of --ping would report the same outcome for every run; remove state and status from its query")
	}
	// Healthchecks answers KEY/SLUG/start, but not the success at KEY/SLUG/.
	u.Path, u.RawPath = strings.TrimRight(u.Path, "/"), strings.TrimRight(u.RawPath, "/")
	return &URL{u}, nil
}

// Secrets returns the texts to mask in a job's output: the URL, and the keys within it.
func (u *URL) Secrets() []string {
	secrets := []string{u.url.String()}
	isSeparator := func(r rune) bool { return strings.ContainsRune("/?&=", r) }
	for _, part := range strings.FieldsFunc(u.url.RequestURI(), isSeparator) {
		if len(part) >= minKeyBytes {
			secrets = append(secrets, part)
		}
	}
	return secrets
}

// endpoint returns the address of a signal. That of a success has no suffix.
func (u *URL) endpoint(suffix, runID string) string {
	target := *u.url
	if suffix != "" {
		target = *target.JoinPath(suffix)
	}
	if target.RawQuery != "" {
		target.RawQuery += "&"
	}
	target.RawQuery += "rid=" + runID
	return target.String()
}
