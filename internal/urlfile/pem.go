package urlfile

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"strings"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/textfile"
	"github.com/holdfast-go/holdfast/internal/usertext"
)

// ToPEM returns the content of a PEM or DER file in the strict form that package pem reads.
func ToPEM(content string) string {
	if kind := derType([]byte(content)); kind != "" {
		return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: []byte(content)}))
	}
	// Files that are joined with cat may have byte order marks and lack final newlines.
	var b strings.Builder
	for _, line := range textfile.Lines(textfile.Decode(content)) {
		line = usertext.Clean(strings.ReplaceAll(line, "\ufeff", ""))
		if line != "" {
			b.WriteString(strings.ReplaceAll(line, "----------BEGIN ", "-----\n-----BEGIN ") + "\n")
		}
	}
	return b.String()
}

// CheckPEM returns an error if t has neither PEM nor DER, and is not UTF-8 either. The text around
// a PEM block may have any bytes.
func (t Text) CheckPEM() error {
	if block, _ := pem.Decode([]byte(ToPEM(t.Raw))); block != nil {
		return nil
	}
	if err := textfile.Check(t.Decoded); err != nil {
		return lockerr.Invalid("%s contains no PEM or DER certificate or key, and %w, in PEM format", t.Name, err)
	}
	return nil
}

// derType returns the PEM type for a certificate or key in DER, and "" for other data.
func derType(b []byte) string {
	ok := func(_ any, err error) bool { return err == nil }
	switch {
	case ok(x509.ParseCertificate(b)):
		return "CERTIFICATE"
	case ok(x509.ParsePKCS8PrivateKey(b)), ok(x509.ParsePKCS1PrivateKey(b)), ok(x509.ParseECPrivateKey(b)):
		return "PRIVATE KEY" // Package tls tries all three formats.
	}
	return ""
}

// truncated reports whether a file ends inside a PEM block. Package pem would return the
// blocks before it without an error.
func truncated(f *file) bool {
	text := ToPEM(f.content)
	last, _ := pem.Decode([]byte(text[max(0, strings.LastIndex(text, "-----BEGIN")):]))
	return last == nil
}

func parseRoots(ca *file) (*x509.CertPool, error) {
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM([]byte(ToPEM(ca.content))) {
		return nil, cmp.Or(ca.text().CheckPEM(), lockerr.Invalid("%v contains no PEM or DER certificate; specify the server's CA certificate in PEM format", ca))
	}
	return pool, nil
}

func parseKeyPair(cert, key *file, passphrase string) ([]tls.Certificate, error) {
	certPEM, keyPEM := ToPEM(cert.content), ToPEM(key.content)
	if block, _ := pem.Decode([]byte(keyPEM)); block != nil && block.Headers["DEK-Info"] != "" && passphrase != "" {
		//lint:ignore SA1019 The file is the user's own, and libpq reads this format.
		der, err := x509.DecryptPEMBlock(block, []byte(passphrase))
		if err != nil || derType(der) == "" {
			return nil, lockerr.Invalid("%v cannot be decrypted; check sslpassword", key)
		}
		keyPEM = ToPEM(string(der))
	}
	pair, err := tls.X509KeyPair([]byte(certPEM), []byte(keyPEM))
	if err == nil {
		return []tls.Certificate{pair}, nil
	}
	switch notText := cmp.Or(cert.text().CheckPEM(), key.text().CheckPEM()); {
	case notText != nil:
		return nil, notText
	case !strings.Contains(certPEM, "BEGIN CERTIFICATE-"):
		return nil, lockerr.Invalid("%v contains no PEM or DER certificate; specify a certificate in PEM format", cert)
	case strings.Contains(keyPEM, "BEGIN ENCRYPTED"), strings.Contains(keyPEM, "Proc-Type: 4,ENCRYPTED"):
		return nil, lockerr.Invalid("%v is encrypted; remove its passphrase with openssl pkey -in FILE -out NEWFILE", key)
	case !strings.Contains(keyPEM, "PRIVATE KEY-"):
		return nil, lockerr.Invalid("%v contains no PEM or DER private key; specify an unencrypted key in PEM format", key)
	}
	return nil, lockerr.Invalid("%v with %v: %w; specify a certificate and its key", cert, key, err)
}
