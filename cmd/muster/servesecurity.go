package main

import (
	"context"
	"crypto/tls"
	"log/slog"
	"os"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/httpd"
	"github.com/musterdb/muster/cluster/transport/certs"
)

// securityFlags say how clients must come.
type securityFlags struct {
	Certs    string `help:"Certificate folder created by muster admin certs." placeholder:"DIR" env:"MUSTER_CERTS"`
	TLS      bool   `help:"Use TLS even on loopback, with the certificate in --certs." env:"MUSTER_TLS"`
	TLSCert  string `help:"TLS certificate chain for client connections, in PEM format." placeholder:"FILE" env:"MUSTER_TLS_CERT"`
	TLSKey   string `help:"Key of --tls-cert." placeholder:"FILE" env:"MUSTER_TLS_KEY"`
	Login    bool   `help:"Require a token or a password on loopback too." env:"MUSTER_LOGIN"`
	Insecure bool   `help:"Listen beyond loopback without TLS and login, unless --tls or --login asks for them." env:"MUSTER_INSECURE"`

	Hosts []string `help:"Host names that a reverse proxy forwards. Implies --login." placeholder:"NAME" env:"MUSTER_HOSTS"`
	CORS  []string `help:"Allowed CORS origins, such as https://app.example.com; * allows all and requires login." placeholder:"ORIGIN" env:"MUSTER_CORS"`

	AdminTokenFile string `help:"File with the first administrator's token, used if login is required and there is no administrator. Without it a token is made and shown once." placeholder:"FILE" env:"MUSTER_ADMIN_TOKEN_FILE"`
	RecoverAdmin   bool   `help:"Print an administrator token that is valid for an hour. Use it once, if all others are lost."`
}

// exposure is what every frontend requires of clients.
type exposure struct{ remote, tls, login bool }

// decide returns what frontends at these addresses require. One frontend beyond loopback decides for all. An empty address
// is a frontend that is not started.
func (f *securityFlags) decide(addresses ...string) (exposure, error) {
	e := exposure{tls: f.TLS || f.TLSCert != "", login: f.Login || len(f.Hosts) > 0 && !f.Insecure}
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
	return e, f.checkNames(e)
}

// checkNames refuses hosts and origins that could never match, or that would open the server to every page.
func (f *securityFlags) checkNames(e exposure) error {
	for _, host := range f.Hosts {
		if strings.ContainsAny(host, "/* ") {
			return usagef("--hosts: %q is not a name; write it like db.example.com", host)
		}
	}
	for _, origin := range f.CORS {
		if err := httpd.CheckOrigin(origin); err != nil {
			return usagef("--cors: %v", err)
		}
	}
	if slices.Contains(f.CORS, httpd.AnyOrigin) && !e.login && !f.Insecure {
		return usagef("--cors '*' without a login lets every page on the web read and change all data; add --login, or name the origins")
	}
	return nil
}

// security is the decision with its certificates.
type security struct {
	exposure
	set    *certs.Set    // of --certs, or nil
	server *certs.Server // shown to clients; nil without TLS
}

// open decides for the addresses of the frontends, and reads the certificates.
func (f *securityFlags) open(logger *slog.Logger, addresses ...string) (s security, err error) {
	if s.exposure, err = f.decide(addresses...); err != nil {
		return s, err
	}
	if f.Certs != "" {
		if s.set, err = certs.Open(f.Certs); err != nil {
			return s, err
		}
		s.set.LogTo(logger)
		if keys := certs.AuthorityKeys(f.Certs); s.remote && len(keys) > 0 {
			logger.Warn("the keys of the authorities lie on this server, which does not need them; keep them on the machine that renews the certificates", "files", keys)
		}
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
	if f.AdminTokenFile != "" && !s.login {
		logger.Warn("--admin-token-file is not used, and everybody who reaches the port may do everything; add --login to require a login")
	}
	return s, nil
}

// clientTLS returns the configuration with which clients are met; nil without TLS.
func (s security) clientTLS() *tls.Config {
	if s.server == nil {
		return nil
	}
	return s.server.ServerConfig()
}

// ends returns those of the certificates that are in use. A set has some that a server may not need.
func (s security) ends(hasPeers bool) (all []certs.End) {
	if s.set != nil && s.server == s.set.Server {
		all = s.set.ServerEnds()
	} else if s.server != nil {
		all = s.server.Ends()
	}
	if hasPeers {
		all = append(all, s.set.PeerEnds()...)
	}
	return all
}

// ensureAdmin sees to it that somebody can log in.
func (f *securityFlags) ensureAdmin(ctx context.Context, s *serving, svc *api.Service) error {
	if f.RecoverAdmin {
		token, err := svc.RecoverAdmin(ctx)
		if err == nil {
			announce(s.io, "this token administers the server for an hour: %s", token)
		}
		return err
	}
	if !s.security.login {
		return nil
	}
	given, err := readSecret("--admin-token-file", f.AdminTokenFile)
	if err != nil {
		return err
	}
	token, err := svc.FirstAdmin(ctx, given)
	if token != "" && given == "" {
		announce(s.io, "the token of the first administrator, shown only this once: %s", token)
	}
	return err
}

// readSecret returns the line in a file that a flag names, or nothing if it names none.
func readSecret(flag, path string) (string, error) {
	if path == "" {
		return "", nil
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return "", usagef("%s: %v", flag, err)
	}
	secret := strings.TrimRight(string(text), "\r\n")
	if secret == "" {
		return "", usagef("%s: %s is empty", flag, path)
	}
	return secret, nil
}
