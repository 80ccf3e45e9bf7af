package source_test

import "testing"

func TestEachRecordIsStoredOrCounted(t *testing.T) {
	const intoBuy = "CREATE SOURCE s WEBHOOK INTO buy (time = '2026-01-01', "
	for name, c := range map[string]struct {
		definition string
		records    []string
		rows       []string
		want       outcomes
	}{
		"a bad record costs no neighbour": {
			"contact = c, n = n)", []string{`{"c":"a","n":1}`, `{"c":"a","n":"x"}`, `[1]`, `{"n":3}`, `{"c":"a","n":2}`},
			[]string{"a 1", "a 2"}, outcomes{stored: 2, parked: 3},
		},
		"equal events without an id are two": {
			"contact = c, n = n)", []string{`{"c":"a","n":1}`, `{"c":"a","n":1}`},
			[]string{"a 1", "a 1"}, outcomes{stored: 2},
		},
		"an id counts within its contact": {
			"contact = c, n = n, event_id = n)", []string{`{"c":"a","n":1}`, `{"c":"a","n":1}`, `{"c":"b","n":1}`},
			[]string{"a 1", "b 1"}, outcomes{stored: 2, duplicates: 1},
		},
		"an id of missing keys makes no duplicates": {
			"contact = c, n = n, event_id = concat(c, '/', k))", []string{`{"c":"a","n":1}`, `{"c":"a","n":2}`, `{"c":"a","n":3,"k":"x"}`},
			[]string{"a 3"}, outcomes{stored: 1, parked: 2},
		},
		"a contact of missing keys is nobody": {
			"contact = concat('u', c), n = n)", []string{`{"n":1}`, `{"c":"7","n":2}`},
			[]string{"u7 2"}, outcomes{stored: 1, parked: 1},
		},
		"a key within an array is not null": {
			"contact = c, n = items.n)", []string{`{"c":"a","items":[{"n":1}]}`},
			nil, outcomes{parked: 1},
		},
		"the lines of an order share its id": {
			"contact = c, n = items.n, event_id = k) WITH (each = 'items')",
			[]string{`{"c":"a","k":1,"items":[{"n":1},{"n":1}]}`, `{"c":"a","k":1,"items":[{"n":1},{"n":1}]}`, `{"c":"a","k":2,"items":[]}`},
			[]string{"a 1", "a 1"}, outcomes{stored: 2, duplicates: 2, skipped: 1},
		},
		"WHERE takes only what is true": {
			"contact = c, n = n) WHERE CAST(price AS FLOAT) = 1.99", []string{`{"c":"a","n":1,"price":1.99}`, `{"c":"a","n":2,"price":2}`, `{"c":"a"}`},
			[]string{"a 1"}, outcomes{stored: 1, skipped: 2},
		},
		"BY guesses nobody": {
			"contact BY email = e, n = n)", []string{`{"e":"own@example.com","n":1}`, `{"e":"shared@example.com"}`, `{"e":"none@example.com"}`},
			[]string{"a 1"}, outcomes{stored: 1, parked: 1, unmatched: 1},
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := start(t, "CREATE EVENT buy (n INT) ID event_id", "UPSERT CONTACT 'a' SET email = 'own@example.com'",
				"UPSERT CONTACT 'b' SET email = 'shared@example.com'", "UPSERT CONTACT 'c' SET email = 'shared@example.com'", intoBuy+c.definition)
			f.write(untimed, c.records...)
			f.want("SELECT contact, n FROM buy ORDER BY 1, 2", c.rows...)
			f.wantOutcomes(c.want)
		})
	}
}

func TestOnlyANullClearsAnAttribute(t *testing.T) {
	f := start(t, intoContacts)
	f.write(untimed, `{"id":"a","n":1,"m":1}`)
	f.write(untimed, `{"id":"a","m":null}`)
	f.want("SELECT n, m IS NULL FROM contacts", "1 true")
}

func TestADeletionNeedsItsWholeKey(t *testing.T) {
	f := start(t, "CREATE SOURCE s WEBHOOK INTO contacts (id = concat(shop, no))")
	f.write(early, `{"shop":"x","no":"1"}`, `{"shop":"","no":"2"}`)
	f.must(f.writer.DeleteRecords(f.Context(), f.source(), f.block(late, `{"shop":"x","no":"1"}`, `{"no":"2"}`)))
	f.want("SELECT id FROM contacts", "2")
	f.wantOutcomes(outcomes{stored: 2, parked: 1})
}
