package groupby

import (
	"slices"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/evaltest"
)

// TestTermsOfManyCodes holds terms that are computed for batches of codes against the same row by row. Some are null for some codes, or
// have no vector for all.
func TestTermsOfManyCodes(t *testing.T) {
	rng := evaltest.Rand(t)
	m, s := evaltest.NewModel(t, rng, 2500)
	m.Track(t, rng, s, evaltest.EventBuy, 900, nil) // a model may have none
	for _, statement := range []string{
		"SELECT hour(time), count(*) FROM buy WHERE time WITHIN 30d GROUP BY 1",
		"SELECT date_trunc('hour', time), count(*) FROM buy WHERE time WITHIN 30d GROUP BY 1",
		"SELECT hour(time) * 1.5, weekday(time), ok, sum(amount) FROM buy WHERE time WITHIN 30d GROUP BY 1, 2, 3",
		"SELECT CASE WHEN hour(time) > 8 THEN weekday(time) END, count(*) FROM buy WHERE time WITHIN 30d GROUP BY 1",
		"SELECT CASE WHEN hour(time) < 24 THEN 1 ELSE hour(time) * 4611686018427387904 END, count(*) FROM buy WHERE time WITHIN 30d GROUP BY 1",
	} {
		q := bound(t, statement)
		q.Zone = "Australia/Lord_Howe"
		p, err := Compile(q, s.Schema(), &s.View, nil, nil)
		if err != nil || p.terms[0].ofCodes == nil {
			t.Errorf("%s is computed code by code (%v)", statement, err)
		}
		if fast, slow := groupedBy(t, q, &s.View, false), groupedBy(t, q, &s.View, true); !slices.Equal(fast, slow) || len(slow) == 0 {
			t.Errorf("groups differ of %s\ngot  %.1000q\nwant %.1000q", statement, fast, slow)
		}
	}
}
