package httpd

import (
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/api"
)

func TestEventSourceIsToldToRetry(t *testing.T) {
	const watch = "/v1/bases/shop/watch?segment=vip"
	shut := httptest.NewServer(NewGate(Config{}))
	t.Cleanup(shut.Close)
	starting := &frontend{t, shut.URL}
	roomy, full, _ := watchedShop(t, api.Config{MaxWatches: 1}, Config{})
	full.watch("?segment=vip").expect(firstMark)

	for reason, d := range map[string]*frontend{"RECOVERING": starting, "BUSY": full} {
		r := d.send("GET", watch, nil, "Accept", eventStream)
		want := "retry: 1000\nevent: error\n" + `data: {"code":"UNAVAILABLE","reason":"` + reason
		if r.status != 200 || r.head.Get("Content-Type") != eventStream || !strings.HasPrefix(r.body, want) || !strings.HasSuffix(r.body, "}\n\n") {
			t.Errorf("%s: %d %q", reason, r.status, r.body)
		}
		if r := d.send("GET", watch, nil); r.status != 503 {
			t.Errorf("%s: a reader of lines gets %d", reason, r.status)
		}
	}
	for _, other := range [][2]string{{"POST", "/v1/query"}, {"GET", "/v1/bases/shop/schema"}, {"GET", watch + "&format=ndjson"}} {
		if r := starting.send(other[0], other[1], nil, "Accept", eventStream); r.status != 503 {
			t.Errorf("%s gets %d", other, r.status)
		}
	}
	if r := roomy.send("GET", watch+"s", nil, "Accept", eventStream); r.status != 404 {
		t.Errorf("an error that lasts gets %d", r.status)
	}
}
