package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/served"
)

// supervised is a process of serve whose service manager is the test.
type supervised struct {
	*served.Process
	t      *testing.T
	socket net.PacketConn
}

func startSupervised(t *testing.T, args ...string) *supervised {
	cmd := serveCommand(t, args...)
	dir, err := os.MkdirTemp("", "notify") // the path of t.TempDir can be too long for a socket
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	socket, err := net.ListenPacket("unixgram", filepath.Join(dir, "socket"))
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute) // only a test that fails waits for this
	t.Cleanup(cancel)
	context.AfterFunc(ctx, func() { socket.Close() })
	cmd.Env = []string{"NOTIFY_SOCKET=" + socket.LocalAddr().String()}
	process, err := served.Launch(cmd)
	if err != nil {
		t.Fatal(err)
	}
	context.AfterFunc(ctx, process.Kill)
	t.Cleanup(process.Kill)
	return &supervised{process, t, socket}
}

// reports holds that the next message that is more than a status begins with a text.
func (p *supervised) reports(want string) {
	p.t.Helper()
	for buf := make([]byte, 4096); ; {
		n, _, err := p.socket.ReadFrom(buf)
		switch got := string(buf[:n]); {
		case strings.HasPrefix(got, want):
			return
		case !strings.HasPrefix(got, "STATUS="):
			p.t.Fatalf("the manager was told %q (%v), want %q", got, err, want)
		}
	}
}

// logs returns the log up to the next line that has a text.
func (p *supervised) logs(text string) (said string) {
	p.t.Helper()
	said, err := p.AwaitLine(regexp.MustCompile(regexp.QuoteMeta(text)))
	if err != nil {
		p.t.Fatal(err)
	}
	return said
}

func (p *supervised) reload() string {
	p.t.Helper()
	p.Signal(syscall.SIGHUP)
	p.reports("RELOADING=1")
	p.reports("READY=1")
	return p.logs("reloaded")
}

func (p *supervised) endsWell() {
	p.t.Helper()
	if err := p.Wait(); err != nil {
		p.t.Errorf("the server ended with %v", err)
	}
}

// TestReload follows a server from its start through reloads to its stop, as systemd and the log see it.
func TestReload(t *testing.T) {
	t.Parallel()
	s := &shopBase{t, "", t.TempDir()}
	certs := filepath.Join(s.dir, "certs")
	muster(t, exitOK, "admin", "certs", "--dir", certs)
	write := func(options string) string {
		return s.file("muster.conf", "ephemeral = true\ntls = true\ncerts = "+certs+"\n"+options)
	}
	p := startSupervised(t, "--config", write("log = error\nslow = 0s"))
	p.reports("READY=1\nSTATUS=serving https://127.0.0.1:")
	_, url, _ := strings.Cut(p.logs(" serves "), " serves ")
	ask := func() {
		muster(t, exitOK, "query", "--url", strings.Fields(url)[0], "--ca", filepath.Join(certs, "ca.crt"), "-c", "SHOW BASES")
	}
	write("log = info\nslow = 1ns\ncache = 1")
	mustSay(t, p.reload(), `"changed":"log from error to info, slow from 0s to 1ns"`, `"needs_restart":"cache"`, "certificate_expires")
	ask()
	p.logs("slow statement")
	mustSay(t, p.reload(), `"changed":"no option"`, `"needs_restart":"cache"`)

	const quiet = "log = error\nslow = 0s\n"
	for wrong, why := range map[string]string{"cach = 1": "which is none", "cache = much": "cache", "min-free-disk = 1": "at least 32", "tls-cert = none": "together"} {
		write(quiet + wrong)
		mustSay(t, p.reload(), "not reloaded", why)
	}
	write(quiet)
	s.file("certs/peer.crt", "damaged")
	mustSay(t, p.reload(), "not reloaded", "peer.crt")
	ask()
	p.logs("slow statement")

	muster(t, exitOK, "admin", "certs", "--dir", certs)
	mustSay(t, p.reload(), `"msg":"reloaded","changed":"log from info to error, slow from 1ns to 0s"`)

	p.Signal(syscall.SIGTERM)
	p.reports("STOPPING=1")
	p.endsWell()
}

// TestStartOfAWaitingNodeEnds: systemctl start must return before muster admin init can be typed, and a stop is no failure then.
func TestStartOfAWaitingNodeEnds(t *testing.T) {
	if testing.Short() {
		t.Skip("SKIPPED: -short: waits for seconds")
	}
	t.Parallel()
	dir := t.TempDir()
	muster(t, exitOK, "admin", "certs", "--dir", dir)
	p := startSupervised(t, "--data", filepath.Join(dir, "data"), "--certs", dir, "--peer", "127.0.0.1:0", "--standby")
	p.reports("READY=1\nSTATUS=waiting to join a cluster")
	mustSay(t, p.reload(), `"msg":"reloaded"`)
	p.Signal(syscall.SIGTERM)
	p.logs("stopped while it waited")
	p.endsWell()
}

func TestStartProgress(t *testing.T) {
	t.Parallel()
	// One letter a second: r recovers, w waits for other nodes, s serves.
	for seconds, want := range map[string]int{"rrrrrrss": 6, "rwwwww": 3, "wwrrrrwwwws": 8, "rwws": 3} {
		var p startProgress
		for i, doing := range seconds {
			if got := p.ends(doing == 's', doing == 'w', time.Unix(int64(i), 0)); got != (i == want) {
				t.Errorf("%s: in second %d the start ends: %v", seconds, i, got)
			}
		}
	}
}

func TestStopHidesNoFailure(t *testing.T) {
	t.Parallel()
	gaveUp, failed := fmt.Errorf("waiting: %w", context.Canceled), errors.New("the disk is gone")
	if !onlyGaveUp(errors.Join(gaveUp, nil)) || onlyGaveUp(errors.Join(gaveUp, failed)) || onlyGaveUp(failed) || onlyGaveUp(nil) {
		t.Error("only the end of a wait may be passed over")
	}
}

func TestCheckStartsNothing(t *testing.T) {
	t.Parallel()
	s := &shopBase{t, "", t.TempDir()}
	data := filepath.Join(s.dir, "data")
	mustSay(t, muster(t, exitOK, "serve", "--check", "--data", data), "valid")
	if _, err := os.Stat(data); err == nil {
		t.Error("the data folder was made")
	}
	for options, why := range map[string]string{
		"join = a:1": "--peer", "check = true": "which is none", "backup-to = b\nbackup-at = noon": "--backup-at", "login = true\nadmin-token-file = none": "no such file",
	} {
		mustSay(t, muster(t, exitBadOptions, "serve", "--check", "--data", data, "--config", s.file("muster.conf", options)), why)
	}
}
