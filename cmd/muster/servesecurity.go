package main

import (
	"crypto/tls"
	"log/slog"

	"github.com/musterdb/muster/cluster/certs"
	"github.com/musterdb/muster/cluster/httpd"
)

// securityFlags say how clients must come.
type securityFlags struct {
	Certs    string `help:"Folder that muster admin certs made." placeholder:"DIR" env:"MUSTER_CERTS"`
	TLS      bool   `help:"Speak TLS to clients on loopback too, with the certificate of --certs." env:"MUSTER_TLS"`
	TLSCert  string `help:"Speak TLS to clients with this certificate and its chain, in PEM form." placeholder:"FILE" env:"MUSTER_TLS_CERT"`
	TLSKey   string `help:"Key of --tls-cert." placeholder:"FILE" env:"MUSTER_TLS_KEY"`
	Login    bool   `help:"Require a token or a password on loopback too." env:"MUSTER_LOGIN"`
	Insecure bool   `help:"Listen beyond loopback without TLS and login, unless --tls or --login asks for them." env:"MUSTER_INSECURE"`
}

// exposure is what every door requires of clients.
type exposure struct{ remote, tls, login bool }

// decide returns what doors at these addresses require. One door beyond loopback decides for all. An empty address
// is a door that stays shut.
func (f *securityFlags) decide(addresses ...string) (exposure, error) {
	e := exposure{tls: f.TLS || f.TLSCert != "", login: f.Login}
	hasCertificate := f.Certs != "" || f.TLSCert != ""
	switch {
	case (f.TLSCert == "") != (f.TLSKey == ""):
		return e, usagef("--tls-cert and --tls-key must be used together")
	case f.TLS && !hasCertificate:
		return e, usagef("--tls needs a certificate: --certs DIR, or --tls-cert FILE and --tls-key FILE")
	}
	for _, addr := range addresses {
		if addr == "" {
			continue
		}
		switch local, err := httpd.Loopback(addr); {
		case err != nil:
			return e, usagef("%v", err)
		case local:
		case f.Insecure:
			e.remote = true
		case hasCertificate:
			e = exposure{remote: true, tls: true, login: true}
		default:
			return e, usagef("%s can be reached from other machines, which needs TLS and login.\n"+
				"Make certificates with: muster admin certs --dir certs --host NAME\n"+
				"Then add --certs certs. Or listen on 127.0.0.1, or add --insecure to let everybody who reaches the port do everything", addr)
		}
	}
	return e, nil
}

// security is the decision with its certificates.
type security struct {
	exposure
	set    *certs.Set    // of --certs, or nil
	server *certs.Server // shown to clients; nil without TLS
}

// open decides for the addresses of the doors, and reads the certificates.
func (f *securityFlags) open(logger *slog.Logger, addresses ...string) (s security, err error) {
	if s.exposure, err = f.decide(addresses...); err != nil {
		return s, err
	}
	if f.Certs != "" {
		if s.set, err = certs.Open(f.Certs); err != nil {
			return s, err
		}
		s.set.LogTo(logger)
	}
	if f.TLSCert != "" {
		if s.server, err = certs.OpenServer(f.TLSCert, f.TLSKey); err != nil {
			return s, err
		}
		s.server.LogTo(logger)
	} else if s.tls {
		s.server = s.set.Server
	}
	if s.remote && (!s.tls || !s.login) {
		logger.Warn("--insecure: other machines reach this server without full protection", "tls", s.tls, "login", s.login)
	}
	return s, nil
}

// doorTLS returns the configuration of a door that speaks these protocols, by their ALPN names; nil without TLS.
func (s security) doorTLS(protocols ...string) *tls.Config {
	if s.server == nil {
		return nil
	}
	cfg := s.server.ServerConfig()
	cfg.NextProtos = protocols
	return cfg
}
