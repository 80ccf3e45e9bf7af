package api

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

func TestFurthestAttemptAndSplitByAStep(t *testing.T) {
	t.Parallel()
	root := openService(t)
	converse(t, root, `TRACK visit FOR 'a' AT '2026-01-02 10:00' (source = 'ad', paid = TRUE)
		TRACK visit FOR 'a' AT '2026-01-10 10:00' (source = 'mail', paid = FALSE)
		TRACK buy FOR 'a' AT '2026-01-10 10:05' (amount = 1.50)
		TRACK visit FOR 'a' AT '2026-01-20 10:00' (source = 'later')
		TRACK buy FOR 'a' AT '2026-01-20 10:01' (amount = 9)
		TRACK visit FOR 'b' AT '2026-01-03 10:00' (source = 'ad')
		FUNNEL FIRST (visit THEN buy WITHIN 1h) => 1 | 2 | null | 1 | null; 2 | 0 | null | 0 | 0
		FUNNEL (visit THEN buy WITHIN 1h) => 1 | 2 | null | 1 | null; 2 | 1 | 300000ms | 0.5 | 0.5
		FUNNEL FIRST (visit THEN buy WITHIN 1h) GROUP BY visit.source => ad | 1 | 2 | null | 1 | null; ad | 2 | 0 | null | 0 | 0
		FUNNEL FURTHEST (visit THEN buy WITHIN 1h) GROUP BY upper(visit.source) => AD | 1 | 1 | null | 1 | null; AD | 2 | 0 | null | 0 | 0; MAIL | 1 | 1 | null | 1 | null; MAIL | 2 | 1 | 300000ms | 1 | 1
		FUNNEL FURTHEST (visit THEN buy AS b WITHIN 1h) GROUP BY b.amount => 1.5 | 1 | 1 | null | 1 | null; 1.5 | 2 | 1 | 300000ms | 1 | 1; null | 1 | 1 | null | 1 | null; null | 2 | 0 | null | 0 | 0
		FUNNEL (visit) GROUP BY visit.paid, day(visit.time) => true | 2 | 1 | 1 | null | 1 | null; null | 3 | 1 | 1 | null | 1 | null
		FUNNEL (visit) GROUP BY count(buy WITHIN 9d AFTER visit.time) => 0 | 1 | 1 | null | 1 | null; 1 | 1 | 1 | null | 1 | null
		FUNNEL (visit) GROUP BY visit.sorce => UNKNOWN_NAME
		FUNNEL (visit) GROUP BY buy.amount => UNKNOWN_NAME
		FUNNEL (visit THEN visit) GROUP BY visit.source => INVALID
		FUNNEL (visit THEN NOT buy THEN visit AS again) GROUP BY buy.amount => INVALID`)
	converse(t, withToken(t, root, "k ROLES count ON shop WITH (minimum = 2)"),
		`FUNNEL (visit) GROUP BY visit.source => ad | 1 | 2 | null | 1 | null
		FUNNEL FURTHEST (visit THEN buy WITHIN 1h) GROUP BY visit.source =>
		FUNNEL (visit) GROUP BY visit.contact => FORBIDDEN`)
}

// TestALaterAttemptHasItsOwnSpan: the cart that led nowhere within the span of the first visit is tried again for the second.
func TestALaterAttemptHasItsOwnSpan(t *testing.T) {
	t.Parallel()
	converse(t, openService(t), `TRACK visit FOR 'a' AT '2026-01-01 10:00'
		TRACK visit FOR 'a' AT '2026-01-01 10:02'
		TRACK cart FOR 'a' AT '2026-01-01 10:03'
		TRACK buy FOR 'a' AT '2026-01-01 10:05'
		FUNNEL FURTHEST (visit THEN cart THEN buy) SPANNING 4m => 1 | 1 | null | 1 | null; 2 | 1 | 60000ms | 1 | 1; 3 | 1 | 120000ms | 1 | 1`)
}

// TestFurthestCountsAsSequencesDo: each step has the contacts for whom DID SEQUENCE holds up to it. The events are so dense, and so
// often simultaneous, that most contacts need a second choice.
func TestFurthestCountsAsSequencesDo(t *testing.T) {
	t.Parallel()
	rng := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	s := openService(t)
	events := []string{"a", "b", "c", "x"}
	var load strings.Builder
	for contact := range 30 {
		for i := range 4 + rng.IntN(12) {
			event := events[rng.IntN(len(events))]
			if i < len(events) && contact == 0 {
				event = events[i] // so that every type exists
			}
			fmt.Fprintf(&load, "TRACK %s FOR 'c%d' AT '2026-01-01 10:%02d' (n = %d)\n", event, contact, rng.IntN(12), rng.IntN(3))
		}
	}
	converse(t, s, load.String())

	for range 80 {
		prefixes := randomSteps(rng, events[:3], "x")
		spanning := []string{"", "", " SPANNING 4m"}[rng.IntN(3)]
		funnel := "FUNNEL (" + prefixes[len(prefixes)-1] + ")" + spanning
		for i, row := range rowsOf(t, s, funnel) {
			want := mustDo(t, s, "COUNT DID SEQUENCE ("+prefixes[i]+")"+spanning)
			if got := strings.Split(row, " | ")[1]; got != want {
				t.Errorf("%s\nhas %s contacts in step %d, want %s", funnel, got, i+1, want)
			}
		}
	}
}

// randomSteps returns a sequence up to each of its positive steps. No positive step takes the forbidden event, since a sequence
// would then excuse it, and a funnel would not (rule 25.4).
func randomSteps(rng *rand.Rand, events []string, forbidden string) []string {
	event := func() string { return events[rng.IntN(len(events))] }
	text := event() + " AS s0"
	prefixes := []string{text}
	for i := range 1 + rng.IntN(3) {
		if rng.IntN(5) == 0 {
			text += " THEN NOT " + forbidden
		}
		text += " THEN " + event()
		if rng.IntN(4) == 0 {
			text += fmt.Sprintf("[n = s%d.n]", rng.IntN(i+1))
		}
		text += fmt.Sprintf(" AS s%d", i+1) + []string{"", " WITHIN 0m", " WITHIN 1m", " WITHIN 3m"}[rng.IntN(4)]
		prefixes = append(prefixes, text)
	}
	return prefixes
}
