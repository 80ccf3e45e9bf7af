package shell

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cmd/internal/session"
)

func TestWatchRepeatsWhatOnlyReads(t *testing.T) {
	for text, want := range map[string]bool{
		"OVERLAP a, b": true, "EXPLAIN CONTACT 'c' IN SEGMENT a": true, "SHOW AUDIT": true, "SHOW PARKED OF TRIGGER t": true,
		"TRACK a FOR 'c'": false, "MERGE CONTACT 'a' INTO 'b'": false, "WATCH SEGMENT a": false,
	} {
		ctx, interrupt := context.WithCancel(t.Context())
		srv := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			interrupt()
			_, _ = io.Copy(io.Discard, r.Body)
			<-r.Context().Done() // an answer might arrive before the client has noticed
		}))
		c, err := client.New(srv.URL)
		if err != nil {
			t.Fatal(err)
		}
		s := &Shell{asked: text, out: io.Discard, session: &session.Session{Client: c, Base: "shop"}}
		if err := s.watch(ctx, nil); errors.Is(err, context.Canceled) != want {
			t.Errorf("%s: %v; want it asked: %v", text, err, want)
		}
		interrupt()
		srv.Close()
	}
}
