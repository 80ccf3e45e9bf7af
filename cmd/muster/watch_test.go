package main

import (
	"bufio"
	"context"
	"io"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/clustertest/served"
)

// TestQueryWatchesAcrossRestarts: muster query goes on by itself after the server was stopped and after it was killed.
func TestQueryWatchesAcrossRestarts(t *testing.T) {
	if testing.Short() {
		t.Skip("SKIPPED: -short: kills processes")
	}
	dir := t.TempDir()
	var server atomic.Pointer[served.Process]
	server.Store(startProcess(t, dir))
	write := func(statements string) { shopOn(t, dir, server.Load()).run(exitOK, statements) }
	write("CREATE BASE shop; UPSERT CONTACT 'anna' SET ltv = 900; CREATE LIVE SEGMENT vip AS ltv > 500")
	front := httptest.NewServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { // each start has another port
		to, _ := url.Parse(server.Load().URL)
		body, _ := io.ReadAll(r.In.Body)
		r.Out.Body = io.NopCloser(strings.NewReader(string(body)))
		r.SetURL(to)
	}})
	defer front.Close()

	ctx, interrupt := context.WithTimeout(t.Context(), 2*time.Minute)
	defer interrupt()
	read, out := io.Pipe()
	var notes strings.Builder
	var exit int
	go func() {
		defer out.Close()
		exit = run(ctx, []string{"query", "--url", front.URL, "--base", "shop", "--format", "csv", "-c", "WATCH SEGMENT vip FROM START"}, streams{out: out, err: &notes})
	}()
	lines := bufio.NewScanner(read)
	expect := func(want string) {
		t.Helper()
		if lines.Scan(); !strings.HasPrefix(lines.Text(), want) {
			t.Fatalf("got %q, want %s", lines.Text(), want)
		}
	}
	expect("segment,contact,")
	expect("vip,anna,entered,true,")
	write("UPSERT CONTACT 'anna' SET ltv = 1")
	expect("vip,anna,left,false,")

	server.Load().Signal(syscall.SIGTERM)
	server.Load().Wait()
	server.Store(startProcess(t, dir))
	write("UPSERT CONTACT 'ben' SET ltv = 600")
	server.Load().Kill()
	server.Store(startProcess(t, dir))
	write("DELETE CONTACT 'ben'")
	expect("vip,ben,entered,false,")
	expect("vip,ben,left,false,")

	if interrupt(); lines.Scan() || exit != exitOK {
		t.Fatalf("after Ctrl-C: %q, exit code %d", lines.Text(), exit)
	}
	mustSay(t, notes.String(), "the server is stopping", "to go on: WATCH SEGMENT vip FROM '")
	mustSay(t, shopOn(t, dir, server.Load()).run(exitUsage, "WATCH SEGMENT vip", "-o", t.TempDir()+"/x.csv"), "has no end")
}
