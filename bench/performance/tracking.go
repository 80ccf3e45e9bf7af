package main

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/musterdb/muster/bench"
)

// The same event as a row of NDJSON and as a message. Both have an id, and go to a type that drops repeated ones.
const (
	rowForm       = `{"contact":"contact-%[1]d","time":%[2]q,"event_id":"%[3]d","amount":%[4]d,"category":"K%[5]d"}`
	messageFields = `"type":"track","event":"Purchase","userId":"contact-%[1]d","timestamp":%[2]q,"messageId":"%[3]d",` +
		`"properties":{"amount":%[4]d,"category":"K%[5]d"},"context":{"library":{"name":"analytics-node","version":"3.1.0"}}`
)

const trackingPath = "/v1/batch"

// compareTracking compares batches of tracking SDKs with batches of NDJSON of as many events. Messages that also have the id of a device
// cost a look at its alias.
func (f *frontends) compareTracking(ctx context.Context) error {
	events := f.base.Contacts
	for _, size := range []int{100, 1000} {
		by := func(name, path string, bodies [][]byte) side {
			return side{name, func() ([]float64, error) { return f.plain.postAll(ctx, path, bodies, events) }}
		}
		messages := func(form string) [][]byte { return eventBodies(events, size, form, ",", `{"batch":[%s]}`) }
		err := f.compare(fmt.Sprintf("durable batches of %d events", size), f.rounds, []string{"events per second"},
			by("NDJSON", "/v1/bases/tracked/events/purchase", eventBodies(events, size, rowForm, "\n", "%s\n")),
			by("tracking", trackingPath, messages("{"+messageFields+"}")),
			by("tracking with both ids", trackingPath, messages("{"+messageFields+`,"anonymousId":"device-%[1]d"}`)))
		if err != nil {
			return err
		}
	}
	return nil
}

// eventBodies writes events in a form, about 50 for each contact, and puts each batch of them into a frame.
func eventBodies(events, size int, form, separator, frame string) (bodies [][]byte) {
	begin := time.Now().Add(-time.Hour).UTC()
	for first := 0; first < events; first += size {
		var batch []string
		for i := first; i < min(first+size, events); i++ {
			scattered := int(uint64(i) * 0x9e3779b97f4a7c15 >> 33)
			at := begin.Add(time.Duration(i) * time.Millisecond).Format("2006-01-02T15:04:05.000Z")
			batch = append(batch, fmt.Sprintf(form, scattered%(events/50+1), at, i, scattered%83, scattered%31))
		}
		bodies = append(bodies, fmt.Appendf(nil, frame, strings.Join(batch, separator)))
	}
	return bodies
}

// postAll fills a new base with four requests at once, checks that all events are in it, and returns their rate.
func (e *endpoint) postAll(ctx context.Context, path string, bodies [][]byte, events int) ([]float64, error) {
	admin := *e.Client
	admin.Base = "tracked"
	if err := admin.Run(ctx, "CREATE BASE tracked", "CREATE EVENT purchase (amount INT, category TEXT) ID event_id"); err != nil {
		return nil, err
	}
	created, err := admin.CSV(ctx, "CREATE SOURCE web TRACKING")
	if err != nil {
		return nil, err
	}
	sender, contentType := admin, "application/x-ndjson"
	if path == trackingPath {
		sender.Token, contentType = secret.FindString(created), "application/json"
	}
	rush, err := bench.Loop{Clients: 4, Requests: len(bodies)}.Run(ctx, func(ctx context.Context, _, n int) error {
		_, err := sender.Post(ctx, path, contentType, bodies[n], nil)
		return err
	})
	return []float64{float64(events) / rush.Took.Seconds()}, cmp.Or(err, admin.ExpectRows(ctx, "purchase", events), admin.Run(ctx, "DROP BASE tracked"))
}
