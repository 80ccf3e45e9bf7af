package server

import (
	"crypto/tls"
	"net"
	"net/http"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/transport/certs"
)

func TestOnlyThePortOfSourcesTakesTLS12(t *testing.T) {
	dir := t.TempDir()
	if _, err := certs.Make(dir, certs.Options{Hosts: []string{"127.0.0.1"}}); err != nil {
		t.Fatal(err)
	}
	set, err := certs.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	old, err := certs.ClientConfig(certs.AuthorityFile(dir))
	if err != nil {
		t.Fatal(err)
	}
	cfg := Config{HTTP: socket(t), Sources: socket(t), Certificate: set.Server}
	s, err := Start(cfg)
	if err != nil {
		t.Fatal(err)
	}
	s.Open()
	status := func(version uint16, port net.Listener, path string) int {
		secured := old.Clone()
		secured.MinVersion, secured.MaxVersion = version, version
		client := http.Client{Timeout: time.Minute, Transport: &http.Transport{TLSClientConfig: secured, DisableKeepAlives: true}}
		resp, err := client.Post("https://"+port.Addr().String()+path, "text/plain", nil)
		if err != nil {
			return 0
		}
		defer resp.Body.Close()
		return resp.StatusCode
	}
	for _, c := range []struct {
		version uint16
		port    net.Listener
		path    string
		want    int // 0: no connection
	}{
		{tls.VersionTLS12, cfg.Sources, "/v1/sources/s", http.StatusUnauthorized},
		{tls.VersionTLS13, cfg.Sources, "/v1/batch", http.StatusUnauthorized},
		{tls.VersionTLS12, cfg.Sources, "/v1/query", http.StatusNotFound},
		{tls.VersionTLS12, cfg.Sources, "/v1/sources/../query", http.StatusNotFound},
		{tls.VersionTLS11, cfg.Sources, "/v1/sources/s", 0},
		{tls.VersionTLS12, cfg.HTTP, "/v1/sources/s", 0},
	} {
		if got := status(c.version, c.port, c.path); got != c.want {
			t.Errorf("%s %s%s: %d, want %d", tls.VersionName(c.version), c.port.Addr(), c.path, got, c.want)
		}
	}
	if err := s.Stop(0, 0); err != nil {
		t.Error(err)
	}
	wantClosed(t, cfg.Sources)
}
