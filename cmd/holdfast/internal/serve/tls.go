package serve

import (
	"crypto/tls"
	"strings"

	"github.com/spf13/pflag"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/internal/urlfile"
)

// RegisterTLS defines --tls-cert, --tls-key and --allow-plaintext.
func (c *Config) RegisterTLS(f *pflag.FlagSet) {
	f.StringVar(&c.CertFile, "tls-cert", "", "serve HTTPS with the certificate chain in this PEM `FILE`")
	f.StringVar(&c.KeyFile, "tls-key", "", "the PEM `FILE` with the certificate's private key")
	f.BoolVar(&c.AllowPlaintext, "allow-plaintext", false, "allow an address beyond loopback without TLS")
}

// CheckTLS refuses empty values, because an unset variable must not turn TLS off.
func (c *Config) CheckTLS(f *pflag.FlagSet) error {
	if f.Changed("tls-cert") && c.CertFile == "" || f.Changed("tls-key") && c.KeyFile == "" {
		return exit.Usagef("--tls-cert or --tls-key is empty; give the path of a PEM file")
	}
	return nil
}

// loadTLS returns the configuration for a certificate and its key, or nil if neither is given.
func loadTLS(certFile, keyFile string) (*tls.Config, error) {
	switch {
	case certFile == "" && keyFile == "":
		return nil, nil
	case certFile == "" || keyFile == "":
		return nil, exit.Usagef("--tls-cert and --tls-key must be used together")
	}
	files, err := urlfile.OpenTLS(urlfile.TLSParams{
		Cert: storeurl.Param{Name: "--tls-cert", Value: certFile},
		Key:  storeurl.Param{Name: "--tls-key", Value: keyFile},
	})
	if err != nil {
		return nil, exit.Usagef("%s", strings.TrimPrefix(err.Error(), "invalid: "))
	}
	return &tls.Config{GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
		return &files.Config().Certificates[0], nil
	}}, nil
}
