package kafka

import (
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

func TestAStepProducesWhileItsFlowPosts(t *testing.T) {
	var posts atomic.Int64
	receiver := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { posts.Add(1) }))
	t.Cleanup(receiver.Close)
	f := start(t, alone, receiver.Listener.Addr().String())
	f.ask("UPSERT CONTACT 'a' SET phone = '+491'")
	f.ask("CREATE CHANNEL sms ADDRESS phone CONSENT (TRUE) PRODUCE URL")
	f.ask("CREATE TRIGGER flow ON EVENT visit POST '" + receiver.URL + "' THEN AFTER 0s WITH (channel = sms) THEN AFTER 0s")
	f.ask("TRACK visit FOR 'a'")
	f.until(func() (string, bool) { return f.ask("SHOW TRIGGERS"), posts.Load() == 2 })
	records := f.client(kgo.ConsumeTopics("t")).PollFetches(t.Context()).Records()
	if len(records) != 1 {
		t.Fatalf("the topic has %d records; want that of step 2", len(records))
	}
	f.wantAll(string(records[0].Value), `"address":"+491"`, `"step":2`)
}
