package source_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake/source"
	"github.com/musterdb/muster/cluster/intake/source/tracking"
)

const (
	createScan = "CREATE EVENT scan (no INT)"
	addGuest   = "UPSERT CONTACT 'guest' SET email = 'guest@example.com'"
	addClient  = "UPSERT CONTACT 'client' SET email = 'client@example.com'"
	mergeGuest = "MERGE CONTACT 'guest' INTO 'client'"
	scansByID  = "CREATE SOURCE s WEBHOOK INTO scan (contact = who, time = now(), no = no)"
	scansByKey = "CREATE SOURCE s WEBHOOK INTO scan (contact BY email = who, time = now(), no = no)"
	allScans   = "SELECT id, count(scan) FROM contacts ORDER BY id"
)

func TestARecordFollowsAMergeAfterItHasFoundItsContact(t *testing.T) {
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
			b := f.block(early, fmt.Sprintf(`{"who":%q,"no":1}`, c.who))
			b.Ready = func(uint64) error {
				_, err := f.cluster.Try(c.nodes-1, "shop", mergeGuest)
				return err
			}
			f.must(f.writer.WriteRecords(f.Context(), f.source(), b))
			f.want(allScans, "client 1")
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

// Such a record has no time, so no tombstone stops it.
func TestARecordIsDroppedForAnErasureAfterItHasFoundItsContact(t *testing.T) {
	f := start(t, addClient, addGuest, "CREATE SOURCE s WEBHOOK INTO contacts (id BY email = who, n = n)")
	b := f.block(0, `{"who":"guest@example.com","n":1}`, `{"who":"client@example.com","n":2}`)
	b.Ready = func(uint64) error {
		f.ask("DELETE CONTACT 'guest' NOW")
		f.ask("UPSERT CONTACT 'guest' SET n = 0")
		return nil
	}
	f.must(f.writer.WriteRecords(f.Context(), f.source(), b))
	f.want("SELECT id, n FROM contacts ORDER BY id", "client 2", "guest 0")
}

// A login that has not seen the merge or the erasure of its user links its device to the old id.
func TestALateLinkBringsNobodyBack(t *testing.T) {
	for statement, want := range map[string]string{mergeGuest: "client 2", "DELETE CONTACT 'guest' NOW": "client 0"} {
		t.Run(statement, func(t *testing.T) {
			f := start(t, createScan, addClient, addGuest, "CREATE SOURCE s TRACKING")
			const scan = `"type":"track","event":"scan","anonymousId":"phone","properties":{"no":%d}`
			f.must(f.track(f.Context(), fmt.Sprintf(scan, 1)))
			f.ask(statement)
			login := source.Sender{User: "guest", Visitor: catalog.VisitorPrefix + "phone", Time: early, Earliest: source.Untimed}
			who, err := f.writer.Identify(f.Context(), f.source(), []source.Sender{login})
			f.must(err)
			f.must(f.writer.Settle(f.Context(), f.source(), who.Unsure))
			f.must(f.track(f.Context(), fmt.Sprintf(scan, 2)))
			f.want(allScans, want)
		})
	}
}
