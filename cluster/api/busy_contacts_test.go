package api

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/intake"
)

func TestLiveSegmentNamesItsBusiestContact(t *testing.T) {
	t.Parallel()
	s := openService(t)
	converse(t, s, "CREATE EVENT v (sku TEXT, price INT)\nTRACK v FOR 'quiet' (sku = 'a', price = 1)")
	rows := strings.Repeat(`{"contact":"bot","time":"`+time.Now().Add(-time.Hour).UTC().Format(time.RFC3339)+`","sku":"a","price":1}`+"\n", busyEvents)
	if _, err := s.Ingest(t.Context(), intake.Request{Base: "shop", Target: "v", Event: true, Body: strings.NewReader(rows)}); err != nil {
		t.Fatal(err)
	}
	for condition, warns := range map[string]bool{
		"mode(v.sku WITHIN 30d) = 'a'":                                  true,
		"mode(hour(v.time) WITHIN 30d) = 1":                             true,
		"DID v[time <= now()] PER sku [sum(price) > 100000] WITHIN 30d": true,
		"sum(v.price WITHIN 30d) > 1":                                   false,
		"mode(v.sku BEFORE 1d AGO) = 'a'":                               false,
	} {
		stats, err := s.Query(t.Context(), Request{Base: "shop", Text: "CREATE OR REPLACE LIVE SEGMENT s AS " + condition}, &answers{})
		if got := fmt.Sprint(stats.Warnings); err != nil || strings.Contains(got, "count(v WITHIN 30d) is 10000 for the contact 'bot'") != warns {
			t.Errorf("%s: %v, and the warnings %s", condition, err, got)
		}
	}
}
