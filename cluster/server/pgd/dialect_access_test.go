package pgd

import (
	"errors"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/musterdb/muster/storage/testseed"
)

// The dialect postgresql has plans and errors of its own. Roles, masks and minimums must hold for them too, in every piece of a statement.

// callerOf returns the connection of a token to a base with random rows, after some statements of its administrator.
func callerOf(t *testing.T, seed uint64, token string, statements ...string) *pgx.Conn {
	s := emptyShop(t, Config{}, "spread = 1, timezone = '"+recordedZone+"'")
	load(t, s.inDialect(t, s.token("loader ROLES admin ON shop")), seed)
	for _, text := range statements {
		s.local(text)
	}
	return s.inDialect(t, s.token(token))
}

// sameForCaller asks random statements of two bases that differ only in what a caller may not know. Answers and errors must be the same.
// With rowsDiffer, one row may fail a statement in one of them, as by a division by zero: the manual names that among the limits.
func sameForCaller(t *testing.T, seed uint64, first, second *pgx.Conn, rowsDiffer bool) {
	r := rand.New(rand.NewPCG(seed, 1))
	answered, forbidden := 0, 0
	// Most statements are forbidden to a caller with a minimum, so a short run goes on until one is answered.
	const mostStatements = 1000
	for i := 0; i < *statementCount/20 || answered == 0 && i < mostStatements; i++ {
		_, text := randomSQL(r)
		var outcomes []string
		rowFailed := false
		for _, conn := range []*pgx.Conn{first, second} {
			got, err := answerOf(conn, text, false)
			refusal, refused := errors.AsType[*pgconn.PgError](err)
			switch {
			case !refused:
				answered++
			case refusal.Code == "42501":
				forbidden++
			default:
				got = refusal.Message
				rowFailed = rowFailed || refusal.Position == 0 && strings.HasPrefix(refusal.Code, "22")
			}
			outcomes = append(outcomes, got)
		}
		if outcomes[0] != outcomes[1] && (!rowsDiffer || !rowFailed) {
			t.Errorf("%s\nhas the outcomes\n%s\n%s", text, outcomes[0], outcomes[1])
		}
	}
	if answered == 0 || forbidden == 0 {
		t.Errorf("%d statements were answered, and %d forbidden", answered, forbidden)
	}
}

func TestTheDialectTellsNothingOfMaskedValues(t *testing.T) {
	const reader = "reader ROLES read ON shop"
	seed := testseed.Draw(t)
	masks := []string{"ALTER ATTRIBUTE email PERSONAL", "ALTER ATTRIBUTE age PERSONAL", "ALTER ATTRIBUTE seen PERSONAL"}
	others := append(masks[:len(masks):len(masks)], "UPDATE contacts SET email = id, age = 0, seen = created_at WHERE TRUE")
	sameForCaller(t, seed, callerOf(t, seed, reader, masks...), callerOf(t, seed, reader, others...), false)
}

// No group of these bases reaches the minimum, so the caller must not be able to tell them apart.
func TestTheDialectTellsNothingBelowTheMinimum(t *testing.T) {
	const counter = "counter ROLES count ON shop WITH (minimum = 50)"
	seed := testseed.Draw(t)
	sameForCaller(t, seed, callerOf(t, seed, counter), callerOf(t, seed+1, counter), true)
}

func TestInnerPiecesOfTheDialectPassThePolicy(t *testing.T) {
	s := newLockedServer(t, Config{})
	s.local("ALTER ATTRIBUTE note PERSONAL")
	const forbidden = "ERROR:42501… Z:I"
	s.connect(s.token("reader ROLES read ON shop")).script(
		"SELECT t.note FROM (SELECT * FROM contacts ORDER BY id LIMIT 1) t CROSS JOIN contacts c LIMIT 1", `WARNING(PERSONAL columns are null…) <note:25> [""] SELECT 1 Z:I`,
		"SELECT md5(note) FROM (SELECT * FROM contacts LIMIT 1) t", forbidden,
		"SELECT last_value(id) OVER w FROM contacts WINDOW w AS (ORDER BY note)", forbidden,
		"SELECT count(*) FROM contacts a JOIN contacts b ON a.id LIKE b.note", forbidden,
		"SELECT count(*) FROM contacts WHERE (id, id) IN (SELECT id, note FROM contacts)", forbidden,
		"SELECT count(*) FROM contacts WHERE id > ALL (SELECT note FROM contacts)", forbidden,
		"SELECT count(*) FROM contacts GROUP BY ROLLUP (age, note)", forbidden,
		"SELECT mode() WITHIN GROUP (ORDER BY note), (array_agg(id ORDER BY id))[1] FROM contacts", forbidden,
		"WITH RECURSIVE r AS (SELECT note FROM contacts UNION SELECT note FROM r) SELECT count(*) FROM r", forbidden,
		"DECLARE c CURSOR WITH HOLD FOR SELECT id FROM contacts WHERE note ~~ 't%'", forbidden,
	)
	s.connect(s.token("counter ROLES count, personal ON shop WITH (minimum = 2)")).script(
		"SELECT sum(n) FROM (SELECT age, count(*) AS n FROM contacts GROUP BY 1) t", `WARNING(each subselect leaves out…) <sum:1700> [""] SELECT 1 Z:I`,
		"SELECT count(*) FROM (SELECT age FROM contacts LIMIT 9) t", forbidden,
		"SELECT count(*) FROM (SELECT age FROM contacts GROUP BY ROLLUP (age)) t", `WARNING(each subselect leaves out…) <count:20> ["1"] SELECT 1 Z:I`,
		"SELECT mode() WITHIN GROUP (ORDER BY age) FROM contacts", forbidden,
		"SELECT stddev(age) OVER () FROM contacts", forbidden,
		"SELECT count(*) FROM contacts a JOIN contacts b ON a.age / 10 = b.age / 10", forbidden,
	)
}
