package serve

import (
	"crypto/tls"
	"strings"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/internal/urlfile"
)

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
