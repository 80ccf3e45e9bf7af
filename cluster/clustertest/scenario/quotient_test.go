package scenario_test

import (
	"testing"

	"github.com/musterdb/muster/cluster/node"
)

func TestQuotientsChangeSegmentsSilentlyAtTheUpgrade(t *testing.T) {
	t.Parallel()
	for name, condition := range map[string]string{
		"sum":        "sum(part.n / 3) = 1",
		"population": "count(part) = 3 AND POPULATION(max, sum(part.n / 3)) = 1",
		"overflow":   "count(part) / 1000000000000037 + 1 / 3000000000000091 + 1 / 1000000000000159 > 0 AND count(part) = 3",
	} {
		t.Run(name, func(t *testing.T) {
			const third = "TRACK part FOR 'a' (n = 1)"
			f := &mailing{clocked: newClockedAtVersion6(t)}
			f.do("CREATE EVENT part (n INT); CREATE OR REPLACE LIVE SEGMENT adult AS " + condition + "; CREATE TRIGGER t" + f.post)
			for range 3 {
				f.do(third)
			}
			f.restart()
			f.answers("COUNT ENTERED SEGMENT adult WITHIN 1h AND id = 'a'", "0")
			if _, err := f.node.Operate(t.Context(), node.Operation{Op: "finalize"}); err != nil {
				t.Fatal(err)
			}
			f.restart()
			f.answers("COUNT IN SEGMENT adult", "1")
			f.do(third)
			f.gets(1, "a:left")
		})
	}
}

// An older node would refuse the functions that make sort keys, so until then the 17th digit does not count.
func TestSortKeysOfQuotientsWaitForTheUpgrade(t *testing.T) {
	t.Parallel()
	const last = "SELECT id FROM contacts ORDER BY 1762050596 + age / 7000000000 DESC, id LIMIT 1"
	const lastInSubquery = "SELECT string_agg(id, '') FROM (" + last + ") t"
	f := newClockedAtVersion6(t)
	f.do("UPSERT CONTACT 'a' SET age = 1; UPSERT CONTACT 'b' SET age = 2")
	f.answers(last, "a")
	f.answers(lastInSubquery, "a")
	if _, err := f.node.Operate(t.Context(), node.Operation{Op: "finalize"}); err != nil {
		t.Fatal(err)
	}
	f.answers(last, "b")
	f.answers(lastInSubquery, "b")
}

// An older node would refuse these forms, or take them for something else.
func TestStoredFormsWaitForTheUpgrade(t *testing.T) {
	t.Parallel()
	const inDialect = "CREATE SEGMENT thirties AS postgresql(age / 10 = 3)"
	const lastOfClose = "SELECT id FROM contacts ORDER BY (9000000000000000000 + age) / (9000000000000000001 + age) DESC, id LIMIT 1"
	const whole = "SELECT (SELECT sum(w) FROM weigh) FROM contacts LIMIT 1"
	f := newClockedAtVersion6(t)
	f.do("UPSERT CONTACT 'a' SET age = 31; UPSERT CONTACT 'b' SET age = 32; CREATE EVENT weigh (w FLOAT)")
	f.do("TRACK weigh FOR 'a' (w = 0.1); TRACK weigh FOR 'a' (w = 0.2); TRACK weigh FOR 'b' (w = 0.3)")
	f.refuses(inDialect, "version")
	f.answers(whole, "0.6000000000000001")
	if _, err := f.node.Operate(t.Context(), node.Operation{Op: "finalize"}); err != nil {
		t.Fatal(err)
	}
	f.do(inDialect)
	f.restart()
	f.answers("COUNT IN SEGMENT thirties", "2")
	f.answers(lastOfClose, "b")
	f.answers("COUNT (SELECT sum(w) FROM weigh) = 0.6", "2")
}
