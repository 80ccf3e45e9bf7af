package main

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"

	"github.com/musterdb/muster/cluster/clustertest/served"
)

// server is a process of muster serve.
type server struct {
	process              *served.Server
	url                  string
	httpAddr, flightAddr string
	tls                  *tls.Config  // nil without
	admin, token         string       // empty without login; token has no more roles than the measuring needs
	dials                atomic.Int64 // connections that clients made
}

func (r *run) startServers() (err error) {
	certs, tokenFile, admin := filepath.Join(r.dir, "certs"), filepath.Join(r.dir, "token"), "mst_"+rand.Text()+rand.Text()
	if out, err := exec.Command(r.binary, "admin", "certs", "--dir", certs, "--host", "127.0.0.1").CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	ca, err := os.ReadFile(filepath.Join(certs, "ca.crt"))
	if err = errors.Join(err, os.WriteFile(tokenFile, []byte(admin), 0o600)); err != nil {
		return err
	}
	trust := &tls.Config{RootCAs: x509.NewCertPool(), ServerName: "127.0.0.1"}
	trust.RootCAs.AppendCertsFromPEM(ca)
	flags := []string{"--certs", certs, "--tls", "--login", "--admin-token-file", tokenFile}
	r.plain, r.secure, r.split = &server{}, &server{tls: trust, admin: admin}, &server{tls: trust, admin: admin}
	return errors.Join(r.start(r.plain), r.start(r.secure, flags...), r.start(r.split, append(flags, "--flight", "127.0.0.1:0")...))
}

var flightAnnouncement = regexp.MustCompile(`is at [a-z+]+://([0-9.:]+)`)

func (r *run) start(s *server, flags ...string) (err error) {
	s.process, err = served.Start(r.binary, flags...)
	if err != nil {
		return err
	}
	s.url = s.process.URL
	_, s.httpAddr, _ = strings.Cut(s.url, "://")
	s.flightAddr = s.httpAddr
	if own := flightAnnouncement.FindStringSubmatch(s.process.Log()); own != nil {
		s.flightAddr = own[1]
	}
	if s.admin == "" {
		return nil
	}
	created, err := s.administer("CREATE TOKEN app ROLES count, read, export, ingest ON *")
	s.token = regexp.MustCompile(`mst_\w+`).FindString(created)
	return err
}

func (s *server) stop() error {
	if s == nil || s.process == nil {
		return nil
	}
	return s.process.Stop()
}

// residentMiB is 0 on a system without /proc.
func (s *server) residentMiB() int {
	var size, pages int
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/statm", s.process.PID()))
	_, _ = fmt.Sscan(string(text), &size, &pages)
	return pages * os.Getpagesize() >> 20
}

// administer runs statements, and returns the last answer as CSV.
func (s *server) administer(statements ...string) (string, error) {
	c := s.httpClient(s.admin)
	defer c.close()
	var last strings.Builder
	for _, text := range statements {
		last.Reset()
		if err := c.post(text, "csv", func(body io.Reader) error {
			_, err := io.Copy(&last, body)
			return err
		}); err != nil {
			return "", err
		}
	}
	return last.String(), nil
}
