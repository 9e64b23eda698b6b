package redisurl

import (
	"cmp"

	"github.com/holdfast-go/holdfast/internal/urlfile"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
)

// setDialer applies the TLS parameters and dial_timeout.
func (p *parser) setDialer() error {
	d := &dial.Dialer{Timeout: p.dialTimeout}
	// Sentinels and cluster nodes name the masters, and a replica can be a seed.
	if p.scheme.topology == topologyServer || p.scheme.topology == topologyQuorum {
		d.Login = p.server.current
	}
	if p.scheme.tls {
		if err := p.dropUnusedTrust(); err != nil {
			return err
		}
		files, err := urlfile.OpenTLS(p.tls)
		if err != nil {
			return err
		}
		files.Base.MinVersion = max(files.Base.MinVersion, p.minTLSVersion)
		if p.scheme.topology == topologyServer { // With several hosts, the dialer sets the name.
			files.Base.ServerName = cmp.Or(files.Base.ServerName, p.url.Hosts[0].Name)
		}
		p.Redis.TLSConfig, d.TLS = files.Base, files.Config
	}
	p.Redis.Dialer, p.Redis.DialTimeout = d.Dial, p.dialTimeout
	return nil
}
