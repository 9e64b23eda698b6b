package serve

import (
	"crypto/tls"
	"errors"
	"os"
	"strings"

	"github.com/holdfast-go/holdfast/internal/cli/exit"
)

// loadTLS returns the configuration for a certificate and its key, or nil if neither is given.
func loadTLS(certFile, keyFile string) (*tls.Config, error) {
	switch {
	case certFile == "" && keyFile == "":
		return nil, nil
	case certFile == "" || keyFile == "":
		return nil, exit.Usagef("--tls-cert and --tls-key must be used together")
	}
	cert, err := readFile("--tls-cert", certFile)
	if err != nil {
		return nil, err
	}
	key, err := readFile("--tls-key", keyFile)
	if err != nil {
		return nil, err
	}
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		cause, _, _ := strings.Cut(strings.TrimPrefix(err.Error(), "tls: "), ";")
		return nil, exit.Usagef("invalid --tls-cert or --tls-key: %s; use a certificate and its unencrypted key, both in PEM format", cause)
	}
	return &tls.Config{Certificates: []tls.Certificate{pair}}, nil
}

// readFile leaves the name out of its error, because the user may have passed the key itself.
func readFile(flag, name string) ([]byte, error) {
	data, err := os.ReadFile(name)
	if err != nil {
		return nil, exit.Usagef("cannot read the %s file: %w; give the path of a readable PEM file", flag, errors.Unwrap(err))
	}
	return data, nil
}
