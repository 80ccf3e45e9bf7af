package main

import (
	"crypto/tls"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/storage/testseed"
)

// TestDocsServeOtherMachines runs the page's blocks on loopback, where --tls --login require what another address would.
// A block "sh server" takes the place of the server before it.
func TestDocsServeOtherMachines(t *testing.T) {
	testseed.SkipIfQuick(t)
	path, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	ports := "127.0.0.1:" + unusedHundred(t)
	server, proxy := ports+"01", ports+"02"
	text := strings.NewReplacer(
		"0.0.0.0:7070", server+" --tls --login", "db.example.com:7070", server, "127.0.0.1:7070", server, "db.example.com:443", proxy, "listen 443", "listen "+proxy,
	).Replace(readPage(t, "../../docs/how-to/serve-other-machines.md"))
	if left := regexp.MustCompile(`0\.0\.0\.0|//db\.`).FindString(text); left != "" {
		t.Fatalf("the page has %s in a form that this test does not turn into loopback", left)
	}
	t.Chdir(t.TempDir())
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	t.Setenv("PATH", filepath.Dir(path)+string(os.PathListSeparator)+os.Getenv("PATH"))
	needPrograms(t, "sh", "curl", "openssl")
	stop := func() {}
	for _, block := range regexp.MustCompile("(?s)```([a-z ]+)\n(.*?)```").FindAllStringSubmatch(text, -1) {
		switch kind, body := block[1], block[2]; kind {
		case "sh server":
			stop()
			stop = startUntilReady(t, body, server)
		case "nginx":
			t.Run("nginx", func(t *testing.T) { needPrograms(t, "nginx") })
			if _, err := exec.LookPath("nginx"); err != nil {
				return
			}
			for _, use := range []string{"client_body", "proxy", "fastcgi", "uwsgi", "scgi"} {
				body += use + "_temp_path temp;\n"
			}
			os.WriteFile("nginx.conf", []byte("daemon off; master_process off; pid pid; events {} http { access_log off; "+body+"}"), 0o600)
			startUntilReady(t, `nginx -p "$PWD" -c nginx.conf -e stderr`, proxy)
		default:
			if out, err := exec.Command("sh", "-e", "-c", body).CombinedOutput(); err != nil {
				t.Fatalf("%s%v: %s", body, err, out)
			}
		}
	}
}

func needPrograms(t *testing.T, names ...string) {
	for _, name := range names {
		if _, err := exec.LookPath(name); err != nil {
			t.Skipf("SKIPPED: there is no %s here to run the page with", name)
		}
	}
}

// startUntilReady starts a command, and waits for /readyz at an address, with or without TLS.
func startUntilReady(t *testing.T, command, addr string) (stop func()) {
	cmd := exec.Command("sh", "-c", "exec "+command)
	cmd.Stderr = t.Output()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	stop = func() { cmd.Process.Kill(); cmd.Wait() }
	t.Cleanup(stop)
	probe := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true}}
	for end := time.Now().Add(time.Minute); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		for _, scheme := range []string{"https://", "http://"} {
			if resp, err := probe.Head(scheme + addr + "/readyz"); err == nil && resp.StatusCode == http.StatusOK {
				return stop
			}
		}
	}
	t.Fatalf("%s is not ready after a minute", command)
	return nil
}
