package scenario_test

import (
	"testing"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/engine/scalar"
)

// A provider's refusal arrives after a later SUBSCRIBE of its address. That speaks only for those who have the address.
func TestLateRefusalHoldsForWhoHadLeftTheAddress(t *testing.T) {
	f := newRestoring(t)
	f.addConsenting("early", "late", "stayer")
	f.do("UPSERT CONTACT 'early' SET email = 'new1@y.example'")
	f.do("SUBSCRIBE ADDRESS 'early@y.example', 'late@y.example', 'stayer@y.example', 'newcomer@y.example' TO mail")
	f.do("UPSERT CONTACT 'late' SET email = 'new2@y.example'; UPSERT CONTACT 'heir' SET ok = TRUE, email = 'early@y.example'")
	f.addConsenting("newcomer")
	sch, err := f.node.Schema("shop")
	f.check(err)
	for _, id := range []string{"early", "late", "stayer", "newcomer"} {
		_, err := consent.Of(f.node, sch).Store(t.Context(), []consent.Report{{
			Choice:  tables.Choice{Kind: tables.Unsubscribe, Time: 1000, Origin: "grid", Medium: scalar.Email},
			At:      scalar.AddressOf([]byte(id + "@y.example")),
			Contact: id,
		}})
		f.check(err)
	}
	f.reaches("a", "b", "heir", "late", "newcomer", "stayer", "twin")
}
