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
