package client

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"
)

// TestWatchResumes has each connection end in another way.
func TestWatchResumes(t *testing.T) {
	connections := []struct {
		resume string
		status int
		body   string
		hangs  bool
	}{
		{"", 200, `{"@progress":{"position":"0"}}` + "\n" + `{"position":"1"}` + "\n" + `{"position":"cut"}`, false},
		{"1", 503, `{"error":{"code":"UNAVAILABLE"}}`, false},
		{"1", 502, `Bad Gateway`, false},
		{"1", 200, `{"position":"2"}` + "\n" + `{"@error":{"code":"UNAVAILABLE"}}` + "\n", false},
		{"2", 200, `{"@progress":{"position":"3"}}` + "\n", true},
		{"3", 410, `{"error":{"code":"POSITION_EXPIRED"}}`, false},
	}
	var made atomic.Int64
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		io.Copy(io.Discard, r.Body)
		c := connections[made.Add(1)-1]
		if got := r.Header.Get("Last-Event-ID"); got != c.resume {
			t.Errorf("resumed from %q, want %q", got, c.resume)
		}
		w.Header().Set("Content-Type", "application/x-ndjson")
		w.WriteHeader(c.status)
		if io.WriteString(w, c.body); c.hangs {
			w.(http.Flusher).Flush()
			<-r.Context().Done()
		}
	}))
	defer srv.Close()
	c, _ := New(srv.URL)
	w, err := c.Watch(t.Context(), "shop", "WATCH SEGMENT vip")
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	seen := ""
	w.Interrupted = func(error) { seen, w.request.Silence = seen+"|", watchSilence }
	line, err := w.Next()
	for ; err == nil; line, err = w.Next() {
		if seen += line.Position; line.Position == "3" {
			w.request.Silence = time.Millisecond
		}
	}
	var said *ServerError
	if seen != "01|2|3|" || !errors.As(err, &said) || said.Code != "POSITION_EXPIRED" {
		t.Errorf("saw %s, then %v", seen, err)
	}
}
