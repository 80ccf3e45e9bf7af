package main

import (
	"bufio"
	"cmp"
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
)

// server is a process of muster serve.
type server struct {
	process              *exec.Cmd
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
	return errors.Join(r.start(r.plain, "plain"), r.start(r.secure, "secure", flags...), r.start(r.split, "split", append(flags, "--flight", "127.0.0.1:0")...))
}

var announcement = regexp.MustCompile(`(serves|is at) ([a-z+]+://([0-9.:]+))`)

func (r *run) start(s *server, name string, flags ...string) error {
	process := exec.Command(r.binary, append([]string{"serve", "--data", filepath.Join(r.dir, name), "--http", "127.0.0.1:0", "--log", "error"}, flags...)...)
	log, err := process.StderrPipe()
	if err = errors.Join(err, process.Start()); err != nil {
		return err
	}
	s.process = process
	for lines, last := bufio.NewScanner(log), ""; s.url == ""; last = lines.Text() {
		if !lines.Scan() {
			return fmt.Errorf("the server ended: %s", last)
		}
		if m := announcement.FindStringSubmatch(lines.Text()); m != nil {
			if s.flightAddr = cmp.Or(s.flightAddr, m[3]); m[1] == "serves" {
				s.url, s.httpAddr = m[2], m[3]
			}
		}
	}
	go io.Copy(os.Stderr, log) //nolint:errcheck // ends with the process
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
	defer s.process.Wait() //nolint:errcheck // it was killed
	return s.process.Process.Kill()
}

// residentMiB is 0 on a system without /proc.
func (s *server) residentMiB() int {
	var size, pages int
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/statm", s.process.Process.Pid))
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
