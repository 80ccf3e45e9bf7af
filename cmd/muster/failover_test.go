package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/client"
)

func proxyTo(server string) *httputil.ReverseProxy {
	target, _ := url.Parse(server)
	proxy := unmarkedProxy(target)
	proxy.ErrorLog = log.New(io.Discard, "", 0)
	return proxy
}

// TestLostAnswersCountOnce has two frontends to one node lose the first answer to every request, after it has taken effect.
func TestLostAnswersCountOnce(t *testing.T) {
	s := &shopBase{t, testServer(t), t.TempDir()}
	muster(t, exitOK, "query", "--url", s.url, "-c", "CREATE BASE shop; USE shop; CREATE EVENT seen (n INT)")
	var seen sync.Map
	losing := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(strings.NewReader(string(body)))
		if _, again := seen.LoadOrStore(r.URL.String()+string(body), true); !again {
			proxyTo(s.url).ServeHTTP(httptest.NewRecorder(), r)
			panic(http.ErrAbortHandler)
		}
		proxyTo(s.url).ServeHTTP(w, r)
	})
	a, b := httptest.NewServer(losing), httptest.NewServer(losing)
	defer a.Close()
	defer b.Close()
	muster(t, exitOK, "query", "--url", a.URL+","+b.URL, "--base", "shop", "-c",
		fmt.Sprintf("COPY seen FROM '%s' (contact = id, time = '2026-01-01', n = n); TRACK seen FOR 'one more'; COUNT", s.file("in.csv", contactsCSV(30_000))))
	s.is("COUNT count(seen) = 1", "30001")
}

func TestWatchGoesToTheNextServer(t *testing.T) {
	server := testServer(t)
	muster(t, exitOK, "query", "--url", server, "-c", "CREATE BASE shop; USE shop; CREATE LIVE SEGMENT everyone AS TRUE")
	first := httptest.NewServer(proxyTo(server))
	defer first.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	c, _ := client.New(first.URL + "," + server)
	w, err := c.Watch(ctx, "shop", "WATCH SEGMENT everyone")
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	for _, id := range []string{"before", "after"} {
		muster(t, exitOK, "query", "--url", server, "--base", "shop", "-c", "UPSERT CONTACT '"+id+"'")
		line, err := w.Next()
		for err == nil && line.Progress {
			line, err = w.Next()
		}
		if err != nil || line.Contact != id {
			t.Fatal(line, err)
		}
		first.CloseClientConnections()
	}
	if c.URL() != server {
		t.Error("the watch stayed with the first server")
	}
}

// unmarkedProxy stands for a faulty network, so it adds no X-Forwarded-For. A server without login would refuse that.
func unmarkedProxy(target *url.URL) *httputil.ReverseProxy {
	return &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(target) }}
}
