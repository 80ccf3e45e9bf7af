package main

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestExposure holds the decision alone: it opens no socket.
func TestExposure(t *testing.T) {
	t.Parallel()
	const local, remote = "127.0.0.1:1", "192.0.2.1:1"
	all := exposure{remote: true, tls: true, login: true}
	for _, tc := range []struct {
		flags     securityFlags
		addresses string
		want      exposure
		refusal   string
	}{
		{addresses: local + " localhost:1 [::1]:1"},
		{flags: securityFlags{Certs: "d"}, addresses: local},
		{flags: securityFlags{Certs: "d", TLS: true}, addresses: local, want: exposure{tls: true}},
		{flags: securityFlags{Certs: "d"}, addresses: local + " " + remote, want: all},
		{flags: securityFlags{TLSCert: "c", TLSKey: "k"}, addresses: ":1", want: all},
		{flags: securityFlags{Insecure: true}, addresses: remote, want: exposure{remote: true}},
		{flags: securityFlags{Insecure: true, Login: true}, addresses: remote, want: exposure{remote: true, login: true}},
		{flags: securityFlags{Hosts: []string{"db.example"}}, addresses: local, want: exposure{login: true}},
		{addresses: ":1", refusal: "needs TLS"}, {addresses: "[::]:1", refusal: "needs TLS"}, {addresses: "localhost.example:1", refusal: "needs TLS"},
		{flags: securityFlags{Login: true}, addresses: remote, refusal: "needs TLS"},
		{flags: securityFlags{TLS: true}, refusal: "needs a certificate"},
		{flags: securityFlags{TLSCert: "c"}, refusal: "together"},
		{flags: securityFlags{CORS: []string{"*"}}, refusal: "every page"},
		{flags: securityFlags{CORS: []string{"https://app.example/"}}, refusal: "not an origin"},
	} {
		got, err := tc.flags.decide(strings.Fields(tc.addresses)...)
		if tc.refusal == "" && (err != nil || got != tc.want) || tc.refusal != "" && (err == nil || !strings.Contains(err.Error(), tc.refusal)) {
			t.Errorf("%+v: %+v, %v", tc, got, err)
		}
	}
}

func TestUnusedAdminTokenWarns(t *testing.T) {
	t.Parallel()
	for _, login := range []bool{false, true} {
		var log strings.Builder
		flags := securityFlags{AdminTokenFile: "token", Login: login}
		_, err := flags.open(slog.New(slog.NewTextHandler(&log, nil)), "127.0.0.1:1")
		if warned := strings.Contains(log.String(), "add --login"); err != nil || warned == login {
			t.Errorf("login %v: %v, and the log has %q", login, err, log.String())
		}
	}
}

// tlsProcess is a server on loopback that requires TLS and login.
type tlsProcess struct {
	url, ca, token string
	said           string // what it logged at its start
}

func startTLSProcess(t *testing.T, more ...string) tlsProcess {
	dir := t.TempDir()
	muster(t, exitOK, "admin", "certs", "--dir", dir)
	p := serveWith(t, append([]string{"--ephemeral", "--certs", dir, "--tls", "--login"}, more...)...)
	return tlsProcess{p.URL, filepath.Join(dir, "ca.crt"), regexp.MustCompile(`mst_\w+`).FindString(p.Log()), p.Log()}
}

func TestLoginAndProfile(t *testing.T) {
	p := startTLSProcess(t)
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	show := func(code int, url string, flags ...string) string {
		t.Helper()
		return muster(t, code, append([]string{"query", "-c", "SHOW BASES", "--url", url}, flags...)...)
	}
	mustSay(t, show(exitConnect, p.url), "--ca")
	mustSay(t, show(exitFailed, strings.Replace(p.url, "https:", "http:", 1)), "begins with https://")
	mustSay(t, show(exitFailed, p.url, "--ca", p.ca), "muster login")
	mustSay(t, show(exitUsage, p.url, "--user", "ann"), "MUSTER_PASSWORD")
	muster(t, exitFailed, "login", "--url", p.url, "--ca", p.ca, "--token", p.token+"x")
	muster(t, exitUsage, "logout")
	muster(t, exitOK, "login", "--url", p.url, "--ca", p.ca, "--token", p.token)
	muster(t, exitOK, "shell", "--url", p.url+"/", "-c", "CREATE USER ann PASSWORD 'a long password'")
	t.Setenv("MUSTER_PASSWORD", "a long password")
	show(exitOK, p.url, "--user", "ann")
	show(exitFailed, p.url, "--user", "bob")

	other := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "" {
			t.Error("another server got the profile's token")
		}
	}))
	defer other.Close()
	show(exitFailed, other.URL+","+p.url)
	mustSay(t, show(exitConnect, strings.Replace(other.URL, "http:", "https:", 1)), "speaks no TLS")

	path, _ := profilePath(defaultProfile)
	os.Chmod(path, 0o640)
	mustSay(t, show(exitUsage, p.url), "chmod 600")
	muster(t, exitOK, "logout")
	show(exitFailed, p.url, "--ca", p.ca)
}
