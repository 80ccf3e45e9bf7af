package api

import (
	"fmt"
	"strings"
	"testing"
)

func TestTheMinimumCountsContactsEverywhere(t *testing.T) {
	t.Parallel()
	root := openService(t)
	manyContacts(t, root, 10)
	converse(t, root, `UPDATE contacts SET plan = 'free' WHERE TRUE
		CREATE OBJECT pet
		CREATE OBJECT car
		CREATE SEGMENT above AS n > POPULATION(avg, n)
		CREATE LIVE SEGMENT one AS n = 100
		CREATE LIVE SEGMENT many AS n = 200`)
	for i := range 4 {
		converse(t, root, fmt.Sprintf(`TRACK refund FOR 'c1'
			TRACK visit FOR 'c%[1]d'
			UPSERT OBJECT pet 'p%[1]d' FOR 'c1'
			UPSERT OBJECT car 'p%[1]d' FOR 'c%[1]d'
			UPSERT CONTACT 'c9' SET n = 100
			UPSERT CONTACT 'c9' SET n = 9
			UPSERT CONTACT 'c%[1]d' SET n = 200
			UPSERT CONTACT 'c%[1]d' SET n = %[1]d`, i))
	}
	s := withToken(t, root, "k ROLES count, define ON shop WITH (minimum = 3)")
	converse(t, s, `COUNT POPULATION(count, n AMONG n = 1) = 1 => FORBIDDEN
		SELECT POPULATION(max, n AMONG n = 1) > 0, count(*) FROM contacts GROUP BY 1 => FORBIDDEN
		SELECT count(*) FROM contacts WHERE POPULATION(max, n AMONG n = 1) > 0 => FORBIDDEN
		COUNT COUNT OF SAME plan (n = 1) = 1 => FORBIDDEN
		COUNT ANY OF SAME plan (n = 1) => FORBIDDEN
		COUNT IN SEGMENT above => FORBIDDEN
		CREATE LIVE SEGMENT probe AS POPULATION(max, n AMONG n = 1) > 0 => FORBIDDEN
		COUNT IN TOP 5 BY n => 5
		SHOW EVENTS => refund | null | null | null; visit | null | null | 4
		SHOW OBJECTS => pet | null | null | null; pet | id | TEXT | null; car | null | null | 4; car | id | TEXT | null`)
	// The administrator's answers are looked at first, because at midnight the transitions fall on two days.
	for segment, tells := range map[string]bool{"one": false, "many": true} {
		text := "SHOW HISTORY OF SEGMENT " + segment
		if all := mustDo(t, root, text); strings.Contains(all, "| 4 | 4") && strings.Contains(mustDo(t, s, text), "| 4 | 4") != tells {
			t.Errorf("%s: %s", text, mustDo(t, s, text))
		}
	}
	if all := mustDo(t, root, "SHOW SEGMENTS"); strings.Count(all, "| 4 | 4 |") == 2 && strings.Count(mustDo(t, s, "SHOW SEGMENTS"), "| 4 | 4 |") != 1 {
		t.Errorf("SHOW SEGMENTS: %s", mustDo(t, s, "SHOW SEGMENTS"))
	}
}

func TestSegmentsDoNotPickAContactWithoutRead(t *testing.T) {
	t.Parallel()
	root := openService(t)
	manyContacts(t, root, 10)
	converse(t, root, `TRACK visit FOR 'c1'
		CREATE SEGMENT real AS NOT id STARTS WITH 'test'
		CREATE SEGMENT low AS n < 5
		CREATE WATERFALL fall AS a: id = 'c1', rest`)
	s := withToken(t, root, "k ROLES count, define ON shop")
	converse(t, s, `CREATE LIVE SEGMENT p AS id = 'c1' AND n > 0 => FORBIDDEN
		CREATE SEGMENT p AS DID visit[contact = 'c1'] => FORBIDDEN
		CREATE OR REPLACE SEGMENT low AS id = 'c1' => FORBIDDEN
		CREATE WATERFALL w AS a: n > 1, b: id = 'c1', rest => FORBIDDEN
		CREATE WATERFALL w AS a: n > 1, rest
		CREATE LIVE SEGMENT p AS n > 0
		CREATE STATIC SEGMENT few ('c1') => segment few created with 1 member`)
	for text, segment := range map[string]string{
		"COUNT IN SEGMENT low AND IN SEGMENT real": "real", "OVERLAP low, real": "real", "CREATE LIVE SEGMENT q AS IN SEGMENT real": "real",
		"SELECT count(*) FROM contacts GROUP BY WATERFALL fall": "fall",
	} {
		if _, err := do(s, text); err == nil || !strings.Contains(err.Error(), "the segment "+segment) {
			t.Errorf("%s: %v", text, err)
		}
	}
	for _, rest := range []string{"d ROLES define ON shop", "m ROLES count, define ON shop WITH (minimum = 3)"} {
		s := withToken(t, root, rest)
		converse(t, s, `ALTER SEGMENT few ADD 'nobody' => segment few changed; 1 id is unknown
			CREATE OR REPLACE STATIC SEGMENT few ('c1', 'c2') => segment few replaced`)
		_, err := s.FillSegment(t.Context(), SegmentRequest{Base: "shop", Segment: "few", Replace: true, Body: strings.NewReader("id\nnobody\n")})
		if err == nil || !strings.Contains(err.Error(), "keeps its members") {
			t.Errorf("%s: %v", rest, err)
		}
	}
}

func TestFormsOfSQLKeepMasksAndMinimums(t *testing.T) {
	t.Parallel()
	root := openService(t)
	manyContacts(t, root, 10)
	converse(t, root, `CREATE ATTRIBUTE pay INT PERSONAL
		CREATE ATTRIBUTE tags SET
		UPDATE contacts SET pay = n, word = 'secret', tags = set('all', CASE WHEN n < 2 THEN 'few' END) WHERE TRUE`)
	counter := withToken(t, root, "k ROLES count ON shop WITH (minimum = 3)")
	converse(t, counter, `SELECT count(*) FILTER (WHERE n = 1) FROM contacts => FORBIDDEN
		SELECT count(DISTINCT id) FILTER (WHERE n = 1) FROM contacts => FORBIDDEN
		SELECT stderr(n) FROM contacts => FORBIDDEN
		SELECT DISTINCT id FROM contacts => FORBIDDEN
		COUNT n = 1 AND (SELECT count(*) FROM (SELECT word FROM contacts GROUP BY 1 LIMIT 2) x) > 0 => null
		COUNT id IN (SELECT id FROM contacts ORDER BY n LIMIT 5) => FORBIDDEN
		SELECT DISTINCT floor(n / 8) FROM contacts => 0
		SELECT unnest(tags), count(*), sum(count(*)) OVER (), lead(count(*)) OVER () FROM contacts GROUP BY 1 => all | 10 | 10 | null`)
	if _, err := do(counter, "COUNT CAST(word AS INT) = 1"); err == nil || strings.Contains(err.Error(), "secret") {
		t.Errorf("CAST of a text that is no number: %v", err)
	}
	converse(t, withToken(t, root, "r ROLES read ON shop"), `SELECT count(*) FILTER (WHERE pay > 1) FROM contacts => FORBIDDEN
		SELECT corr(n, pay) FROM contacts => FORBIDDEN
		COUNT id IN (SELECT id FROM contacts ORDER BY n LIMIT 5) => 5
		COUNT id IN (SELECT id FROM contacts ORDER BY pay LIMIT 5) => FORBIDDEN
		COUNT n IN (SELECT pay FROM contacts ORDER BY n LIMIT 5) => FORBIDDEN
		SELECT DISTINCT pay FROM contacts => FORBIDDEN
		SELECT pay AS p FROM contacts WHERE p > 1 => FORBIDDEN
		SELECT pay FROM contacts ORDER BY 1 NULLS FIRST => FORBIDDEN
		SELECT t.p + 0 FROM (SELECT pay AS p FROM contacts) t => FORBIDDEN
		SELECT n FROM contacts GROUP BY n QUALIFY rank() OVER (ORDER BY max(pay)) = 1 => FORBIDDEN`)
}
