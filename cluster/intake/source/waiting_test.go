package source_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/storage/change"
)

const (
	createBuy   = "CREATE EVENT buy (n INT) ID event_id"
	buysByEmail = "CREATE SOURCE s WEBHOOK INTO buy (contact BY email = e, time = at, event_id = k, n = n)"
	addAnn      = "UPSERT CONTACT 'ann' SET email = 'ann@example.com'"
)

func buy(address string, at int64, n any) string {
	return fmt.Sprintf(`{"e":%q,"at":%d,"k":"%v","n":%#[3]v}`, address, at, n)
}

func (f *fixture) tend() {
	f.Helper()
	f.must(f.writer.Tend(f.Context()))
}

func (f *fixture) wantParked(all, waiting int64) {
	f.Helper()
	src := f.source()
	counts, err := f.writer.CountParked(f.Context(), src.Base)
	f.must(err)
	unmatched, err := f.writer.CountWaiting(f.Context(), src.Base)
	f.must(err)
	if counts[src.ID] != all || unmatched[src.ID] != waiting {
		f.Errorf("%d are parked and %d wait, want %d and %d:\n%.2000s", counts[src.ID], unmatched[src.ID], all, waiting, f.ask("SHOW PARKED OF SOURCE s"))
	}
}

func TestARecordWaitsForItsContact(t *testing.T) {
	for _, nodes := range []int{1, 3} {
		t.Run(fmt.Sprint(nodes, " nodes"), func(t *testing.T) {
			f := startNodes(t, nodes, createEmail, createBuy, buysByEmail)
			long := strings.TrimSuffix(buy("ann@example.com", early, 2), "}") + `,"note":"` + strings.Repeat("x", 100<<10) + `"}`
			for range 2 {
				f.write(untimed, buy(" Ann@example.com", early, 1), long, buy("ann@example.com", early, "x"), buy("bob@example.com", early, 3))
			}
			f.tend()
			f.wantParked(4, 4)
			f.want("COUNT TRUE", "0")

			f.ask(addAnn)
			f.tend()
			f.want("SELECT contact, n FROM buy ORDER BY n", "ann 1", "ann 2")
			f.wantParked(2, 1)
			// The record that does not fit is hers now.
			f.ask("UPSERT CONTACT 'ann' SET email = NULL")
			f.ask("DELETE CONTACT 'ann'")
			f.wantParked(1, 1)
		})
	}
}

func TestWaitingRecordsKeepTheirOrder(t *testing.T) {
	for _, options := range []string{"", " WITH (order = arrival)"} {
		t.Run(options, func(t *testing.T) {
			f := start(t, createEmail, "CREATE SOURCE s WEBHOOK INTO contacts (id BY email = e, news = news, n = n)"+options)
			off, on := `{"e":"ann@example.com","news":false,"n":1}`, `{"e":"ann@example.com","news":true,"n":1}`
			f.write(untimed, off, on, off)
			var many []string
			for n := range 300 {
				many = append(many, fmt.Sprintf(`{"e":"bob@example.com","n":%d}`, n))
			}
			f.write(untimed, many...)
			f.ask("PAUSE SOURCE s") // the upkeep must not come between
			f.ask(addAnn)
			f.ask("UPSERT CONTACT 'bob' SET email = 'bob@example.com'")
			f.write(untimed, `{"e":"ann@example.com","n":2}`)
			f.tend()
			f.wantParked(303, 303)
			f.ask("RESUME SOURCE s")
			f.tend()
			f.want("SELECT n, news IS FALSE FROM contacts ORDER BY id", "2 true", "299 false")
		})
	}
}

func TestAWaitingObjectOverwritesNoNewerOne(t *testing.T) {
	f := start(t, createEmail, "CREATE OBJECT plan (n INT)", "CREATE SOURCE s WEBHOOK INTO plan (contact BY email = e, id = k, n = n)", "PAUSE SOURCE s")
	f.write(untimed, `{"e":"ann@example.com","k":"a","n":1}`, `{"e":"ann@example.com","k":"b","n":1}`)
	f.ask(addAnn)
	f.write(untimed, `{"e":"ann@example.com","k":"a","n":2}`)
	f.ask("RESUME SOURCE s")
	f.tend()
	f.want("SELECT id, n FROM plan ORDER BY id", "a 2", "b 1")
}

func TestWaitingRecordsCrowdOutNothing(t *testing.T) {
	f := start(t, addAnn, createBuy, buysByEmail+" WITH (parked_mib = 1)")
	const records = 40
	for n := range records {
		f.write(untimed, fmt.Sprintf(`{"e":"c%d@example.com","at":%d,"k":"a","n":%[1]d,"note":%[3]q}`, n, early, strings.Repeat("x", 100<<10)))
	}
	f.write(untimed, buy("ann@example.com", early, "x"))
	counts := f.writer.Meter(f.source()).Counts()
	waiting := records - int64(counts.Expired)
	if waiting < 8 || waiting > 10 || counts.Lost != 0 {
		t.Errorf("%d records of 100 KiB wait in 1 MiB, and %d are lost", waiting, counts.Lost)
	}
	f.wantParked(waiting+1, waiting)
	f.ask("UPSERT CONTACT 'first' SET email = 'c0@example.com'")
	f.ask(fmt.Sprintf("UPSERT CONTACT 'last' SET email = 'c%d@example.com'", records-1))
	f.tend()
	f.want("SELECT contact FROM buy", "last")
}

func TestAnErasureReachesWaitingRecords(t *testing.T) {
	for by, c := range map[string]struct{ value, set string }{
		"email": {"ann@example.com", "email = 'Ann@example.com'"}, "number": {"17", "number = 17"},
		"codes": {"a7", "codes = ('x', 'a7')"}, "id": {"ann", "number = 1"},
	} {
		t.Run(by, func(t *testing.T) {
			f := start(t, createEmail, "CREATE ATTRIBUTE number INT", "CREATE ATTRIBUTE codes SET", createBuy,
				strings.Replace(buysByEmail, "email", by, 1), "PAUSE SOURCE s")
			f.write(untimed, buy(c.value, early, 1))
			f.wantParked(1, 1)
			f.ask("UPSERT CONTACT 'ann' SET " + c.set)
			f.ask("DELETE CONTACT 'ann' NOW")
			f.wantParked(0, 0)
			f.write(untimed, buy(c.value, early, 1))
			f.wantParked(0, 0)
			f.write(untimed, buy(c.value, f.writer.Now()+1000, 2))
			f.wantParked(1, 1)
			f.wantOutcomes(outcomes{erased: 1, unmatched: 3})
		})
	}
}

func TestNoOldOrderBringsAnErasedCustomerBack(t *testing.T) {
	const shop = "CREATE SOURCE s WEBHOOK INTO purchase (contact BY email = email) WITH (preset = shopify)"
	t.Run("erased before the source was made", func(t *testing.T) {
		f := start(t, "UPSERT CONTACT 'ann' SET email = 'c7@example.com'", "DELETE CONTACT 'ann' NOW", "DELETE CONTACT 'ann' NOW", shop)
		f.order(0, 7, 1)
		f.want("COUNT TRUE", "0")
		f.wantParked(0, 0)
		f.order(0, 8, 2)
		f.want("SELECT contact FROM purchase", "8")
	})
	for name, erase := range map[string]func(*fixture){
		"without an address": func(f *fixture) {
			f.ask("UPSERT CONTACT 'ann' SET email = NULL")
			f.ask("DELETE CONTACT 'ann' NOW")
		},
		"by an older program": func(f *fixture) {
			part := &change.Delete{Tombstone: change.LastingTombstone}
			part.IDs.AppendString("ann")
			f.apply(part)
			f.ask("UPSERT CONTACT 'bob' SET email = 'bob@example.com'")
			f.ask("DELETE CONTACT 'bob' NOW")
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := start(t, "UPSERT CONTACT 'ann' SET email = 'c7@example.com'")
			erase(f)
			f.ask(shop)
			f.order(0, 7, 1)
			f.ask("RESEND PARKED OF SOURCE s")
			f.want("COUNT TRUE", "0")
			f.wantParked(1, 1)
			f.ask("UPSERT CONTACT 'new' SET email = 'c7@example.com'")
			f.tend()
			f.want("SELECT contact FROM purchase", "new")
		})
	}
}

func TestAStoredSourceKeepsSkipping(t *testing.T) {
	f := start(t, createEmail, createBuy, buysByEmail)
	stored := f.source().SourceDefinition
	stored.Options = nil
	replacement := &catalog.SourceChange{Name: "s", Replace: true, Definition: &stored}
	f.must(f.cluster.Node(0).ChangeSource(f.Context(), f.cluster.Schema(0, "shop"), catalog.OpPutSource, replacement))
	f.write(untimed, buy("ann@example.com", early, 1))
	f.wantParked(0, 0)
	for statement, want := range map[string]string{"SHOW SOURCES": "unmatched = skip", "SHOW DEFINITIONS": "unmatched = 'skip'"} {
		if got := f.ask(statement); !strings.Contains(got, want) {
			t.Errorf("%s lacks %s:\n%s", statement, want, got)
		}
	}
}

func TestADeletedRowWaitsNoLonger(t *testing.T) {
	f := start(t, createEmail, "CREATE SOURCE s WEBHOOK INTO contacts (id BY email = e, n = n)")
	f.write(early, `{"e":"ann@example.com","n":1}`, `{"e":"bob@example.com","n":1}`)
	f.must(f.writer.DeleteRecords(f.Context(), f.source(), f.block(late, `{"e":"ann@example.com"}`)))
	f.wantParked(1, 1)
}
