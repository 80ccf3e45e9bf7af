package source_test

import (
	"testing"

	"github.com/musterdb/muster/storage/change"
)

const intoContacts = "CREATE SOURCE s WEBHOOK INTO contacts (id = id, n = n, m = m)"

func TestAnOlderRecordFillsOnlyWhatIsNotNewer(t *testing.T) {
	f := start(t, intoContacts, "UPSERT CONTACT 'b' SET n = 1")
	f.write(late, `{"id":"a","n":1}`)
	f.write(early, `{"id":"a","n":2,"m":2}`, `{"id":"b","n":2,"m":2}`)
	f.want("SELECT id, n, m FROM contacts ORDER BY id", "a 1 2", "b 1 2")
	f.write(untimed, `{"id":"b","n":3}`)
	f.want("SELECT n FROM contacts WHERE id = 'b'", "3")
}

func TestOrderByArrivalStillHeedsTombstones(t *testing.T) {
	f := start(t, intoContacts+" WITH (order = arrival)", "UPSERT CONTACT 'a' SET n = 1", "DELETE CONTACT 'gone'")
	f.write(early, `{"id":"a","n":2}`, `{"id":"gone","n":2}`)
	f.want("SELECT id, n FROM contacts", "a 2")
	f.wantOutcomes(outcomes{stored: 1, erased: 1})
}

func TestAPositionOutranksATime(t *testing.T) {
	f := start(t, intoContacts)
	b := f.block(late, `{"id":"a","n":1}`, `{"id":"a","n":2}`, `{"id":"a","n":1}`)
	b.Times[1] = early
	b.Positions = []int64{change.Position(1, 1), change.Position(1, 2), change.Position(1, 1)}
	f.must(f.writer.WriteRecords(f.Context(), f.source(), b))
	f.want("SELECT n FROM contacts", "2")
}

func TestARetryDoesNotUndoARecordOfTheSameTime(t *testing.T) {
	f := start(t, intoContacts+" WITH (time = made)")
	const first, second = `{"id":"a","n":1,"made":"2025-01-01T00:00:00Z"}`, `{"id":"a","n":2,"made":"2025-01-01T00:00:00Z"}`
	f.write(untimed, first, second)
	f.write(untimed, first)
	f.want("SELECT n FROM contacts", "2")
}

func TestNothingOldBringsADeletedContactBack(t *testing.T) {
	f := start(t, "CREATE EVENT buy (n INT)", "CREATE SOURCE s WEBHOOK INTO buy (contact = c, time = '2025-01-01', n = n)", "DELETE CONTACT 'a'")
	f.write(untimed, `{"c":"a","n":1}`) // the record is new, and its event is not
	f.write(early, `{"c":"a","n":"unfit"}`)
	f.want("COUNT", "0")
	f.want("SHOW PARKED OF SOURCE s")
}

func TestALateValueFollowsAMergeIfItIsTheNewest(t *testing.T) {
	f := start(t, intoContacts)
	f.write(early, `{"id":"new","n":1,"m":1}`)
	f.write(late+1, `{"id":"old","n":3}`)
	f.ask("MERGE CONTACT 'old' INTO 'new'")
	f.write(late, `{"id":"old","n":2,"m":2}`) // the old contact had a newer n, which lost in the merge
	f.want("SELECT id, n FROM contacts", "new 1")

	f.ask("MERGE CONTACT 'new' INTO 'newest'")
	f.write(late+1, `{"id":"old","n":3}`)
	f.want("SELECT id, n, m FROM contacts", "newest 1 2")
	f.write(late+2, `{"id":"old","n":4}`)
	f.want("SELECT id, n FROM contacts", "newest 4")
}

func TestAResentRecordDoesNotUndoItsSuccessor(t *testing.T) {
	f := start(t, "CREATE ATTRIBUTE n INT", intoContacts+" WITH (time = made)")
	f.write(untimed, `{"id":"a","n":"unfit","m":1,"made":"2025-01-01T00:00:00Z"}`, `{"id":"a","m":2,"made":"2025-01-01T00:00:00Z"}`)
	f.ask("ALTER ATTRIBUTE n TYPE TEXT")
	f.ask("RESEND PARKED OF SOURCE s")
	f.want("SELECT n, m FROM contacts", "unfit 2")
	f.want("SHOW PARKED OF SOURCE s")
}

func TestAnErasureKnowsRecordsWithoutATime(t *testing.T) {
	f := start(t, "CREATE SOURCE s WEBHOOK INTO contacts (id = who, n = n)")
	const on, off = `{"who":"y","n":1}`, `{"who":"y","n":0}`
	for _, record := range []string{on, off, on} {
		f.write(0, record)
	}
	f.want("SELECT n FROM contacts", "1")
	f.ask("DELETE CONTACT 'y' NOW")
	f.write(0, on, off)
	f.want("COUNT", "0")
	f.write(0, `{"who":"y","n":2}`)
	f.want("SELECT n FROM contacts", "2")
	f.write(0, off) // an opt-out of the person who has come back
	f.want("SELECT n FROM contacts", "0")
}
