package source_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/source/tracking"
)

const (
	createScan = "CREATE EVENT scan (no INT)"
	addGuest   = "UPSERT CONTACT 'guest' SET email = 'guest@example.com'"
	addClient  = "UPSERT CONTACT 'client' SET email = 'client@example.com'"
	mergeGuest = "MERGE CONTACT 'guest' INTO 'client'"
	scansByID  = "CREATE SOURCE s WEBHOOK INTO scan (contact = who, time = now(), no = no)"
	scansByKey = "CREATE SOURCE s WEBHOOK INTO scan (contact BY email = who, time = now(), no = no)"
	allScans   = "SELECT id, count(scan) FROM contacts ORDER BY id"

	// headStart is given to something that must wait. A slow machine can hide a fault by it, but cannot fail a test.
	headStart = 200 * time.Millisecond
)

func TestMergeWaitsForAWriteThatHasFoundItsContact(t *testing.T) {
	for name, c := range map[string]struct {
		nodes      int
		who        string
		statements []string
	}{
		"by id":            {1, "guest", []string{addGuest, scansByID}},
		"by address":       {1, "guest@example.com", []string{addGuest, scansByKey}},
		"by a former id":   {1, "old", []string{addGuest, scansByID, "MERGE CONTACT 'old' INTO 'guest'"}},
		"its first record": {1, "guest", []string{scansByID}},
		"on another node":  {3, "guest", []string{addGuest, scansByID}},
	} {
		t.Run(name, func(t *testing.T) {
			f := startNodes(t, c.nodes, append([]string{createScan, addClient}, c.statements...)...)
			merged := make(chan error, 1)
			b := f.block(early, fmt.Sprintf(`{"who":%q,"no":1}`, c.who))
			b.Ready = func(uint64) error {
				go func() {
					_, err := f.cluster.Try(c.nodes-1, "shop", mergeGuest)
					merged <- err
				}()
				for len(merged) == 0 && !f.writer.HasFences() {
					time.Sleep(time.Millisecond)
				}
				time.Sleep(headStart)
				return nil
			}
			f.must(f.writer.WriteRecords(f.Context(), f.source(), b))
			f.must(<-merged)
			f.want(allScans, "client 1")
			if f.writer.HasFences() {
				t.Error("the merge has left its fence")
			}
		})
	}
}

func (f *fixture) track(ctx context.Context, members string) error {
	at := time.UnixMilli(early).UTC().Format(time.RFC3339)
	request, err := tracking.Read(fmt.Sprintf(`{"batch":[{"timestamp":%q,%s}]}`, at, members), "")
	if err != nil {
		return err
	}
	return tracking.Store(ctx, f.writer, f.source(), request, f.writer.Now())
}

// duringMerge checks that a write waits for the merge of the guest, and that one for the client does not.
func (f *fixture) duringMerge(write func(who string) error) {
	f.Helper()
	lift, err := f.writer.FenceContact(f.Context(), f.source().Base, "guest")
	f.must(err)
	written := make(chan error, 1)
	go func() { written <- write("guest") }()
	f.must(write("client"))
	time.Sleep(headStart)
	f.want(allScans, "client 1", "guest 0")
	f.ask(mergeGuest)
	lift()
	f.must(<-written)
	f.want(allScans, "client 2")
}

func TestRecordWaitsForTheMergeOfItsContact(t *testing.T) {
	f := start(t, createScan, addClient, addGuest, scansByID)
	f.duringMerge(func(who string) error {
		return f.writer.WriteRecords(f.Context(), f.source(), f.block(early, fmt.Sprintf(`{"who":%q,"no":1}`, who)))
	})
}

func TestTrackingWaitsForTheMergeOfItsContact(t *testing.T) {
	for _, key := range []string{"userId", "anonymousId"} {
		t.Run(key, func(t *testing.T) {
			f := start(t, createScan, addClient, addGuest, "CREATE SOURCE s TRACKING")
			for _, who := range []string{"guest", "client"} {
				f.must(f.track(f.Context(), fmt.Sprintf(`"type":"identify","userId":%q,"anonymousId":%[1]q`, who)))
			}
			f.duringMerge(func(who string) error {
				return f.track(f.Context(), fmt.Sprintf(`"type":"track","event":"scan",%q:%q`, key, who))
			})
		})
	}
}
