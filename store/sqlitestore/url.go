package sqlitestore

import (
	"fmt"
	"net/url"
	"strconv"
	"strings"

	"github.com/holdfast-go/holdfast"
)

// parseURL parses a sqlite: URL. It avoids url.Parse, which does not support relative
// paths after a scheme.
func parseURL(s string) (*Options, error) {
	rest, ok := strings.CutPrefix(s, "sqlite:")
	if !ok {
		return nil, badURL(s, "the URL must start with sqlite:")
	}
	if strings.Contains(rest, "#") {
		return nil, badURL(s, "fragments are not supported; write %23 for a # in the path")
	}
	path, query, _ := strings.Cut(rest, "?")
	dir, err := parsePath(path)
	if err != nil {
		return nil, badURL(s, err.Error())
	}
	o := &Options{Dir: dir}
	if err := o.parseQuery(query); err != nil {
		return nil, badURL(s, err.Error())
	}
	return o, nil
}

func badURL(s, reason string) error {
	return fmt.Errorf("%w: store %q: %s", holdfast.ErrInvalid, s, reason)
}

// parsePath decodes a path. sqlite:///path is sqlite:/path; a host is an error.
func parsePath(s string) (string, error) {
	if after, ok := strings.CutPrefix(s, "//"); ok {
		if !strings.HasPrefix(after, "/") {
			return "", fmt.Errorf("hosts are not supported; for a local directory, write sqlite:/%s", after)
		}
		s = after
	}
	dir, err := url.PathUnescape(s)
	if err != nil {
		return "", fmt.Errorf("%w; write %%25 for a %% in the path", err)
	}
	if dir == "~" || strings.HasPrefix(dir, "~/") {
		return "", fmt.Errorf("~ is not expanded; write the full path")
	}
	if strings.ContainsRune(dir, 0) {
		return "", fmt.Errorf("the path contains a zero byte; remove it")
	}
	return dir, nil
}

func (o *Options) parseQuery(query string) error {
	values, err := url.ParseQuery(query)
	if err != nil {
		return fmt.Errorf("invalid query: %w; the only parameter is system", err)
	}
	for key, vs := range values {
		if key != "system" {
			return fmt.Errorf("unknown parameter %q; the only parameter is system", key)
		}
		if o.System, err = strconv.ParseBool(vs[0]); err != nil || len(vs) > 1 {
			return fmt.Errorf("invalid system=%s; set it once, to true or false", strings.Join(vs, ","))
		}
	}
	return nil
}
