package scenario_test

import (
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

// The contact a has three events of part with n = 1. The trigger t is on adult, which is empty and one of:
//
//   - sum: sum(part.n / 3) = 1
//   - population: count(part) = 3 AND POPULATION(max, sum(part.n / 3)) = 1
//   - overflow: count(part) / 1000000000000037 + 1 / 3000000000000091 + 1 / 1000000000000159 > 0 AND count(part) = 3
func TestQuotientsChangeSegmentsSilentlyAtTheUpgrade(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	for _, name := range []string{"sum", "population", "overflow"} {
		t.Run(name, func(t *testing.T) {
			f := newClocked(t)
			f.upgrade("10-quotient-" + name)
			f.restart()
			f.answers("COUNT IN SEGMENT adult", "1")
			f.do("TRACK part FOR 'a' (n = 1)")
			f.gets(1, "a:left")
		})
	}
}

func TestQuotientsAreSortedByAllTheirDigits(t *testing.T) {
	t.Parallel()
	const last = "SELECT id FROM contacts ORDER BY 1762050596 + age / 7000000000 DESC, id LIMIT 1"
	const lastInSubquery = "SELECT string_agg(id, '') FROM (" + last + ") t"
	f := newClocked(t)
	f.do("DELETE CONTACT 'old'; UPSERT CONTACT 'a' SET age = 1; UPSERT CONTACT 'b' SET age = 2")
	f.answers(last, "b")
	f.answers(lastInSubquery, "b")
}

func TestDialectsQuotientsAndSumsAreExact(t *testing.T) {
	t.Parallel()
	const inDialect = "CREATE SEGMENT thirties AS postgresql(age / 10 = 3)"
	const lastOfClose = "SELECT id FROM contacts ORDER BY (9000000000000000000 + age) / (9000000000000000001 + age) DESC, id LIMIT 1"
	f := newClocked(t)
	f.do("DELETE CONTACT 'old'; UPSERT CONTACT 'a' SET age = 31; UPSERT CONTACT 'b' SET age = 32; CREATE EVENT weigh (w FLOAT)")
	f.do("TRACK weigh FOR 'a' (w = 0.1); TRACK weigh FOR 'a' (w = 0.2); TRACK weigh FOR 'b' (w = 0.3)")
	f.do(inDialect)
	f.restart()
	f.answers("COUNT IN SEGMENT thirties", "2")
	f.answers(lastOfClose, "b")
	f.answers("COUNT (SELECT sum(w) FROM weigh) = 0.6", "2")
}
