package api

import (
	"context"
	"strings"
	"testing"

	"github.com/musterdb/muster/storage/schema"
)

// TestUnknownValues holds that a value which nobody has is told beside an answer of nothing, and texts that hold numbers
// where they are put in order.
func TestUnknownValues(t *testing.T) {
	t.Parallel()
	s := openService(t)
	for _, text := range []string{
		"CREATE ATTRIBUTE country TEXT", "CREATE ATTRIBUTE mail TEXT PERSONAL", "CREATE ATTRIBUTE tags SET", "CREATE ATTRIBUTE history TEXT", "CREATE ATTRIBUTE zip TEXT", "CREATE ATTRIBUTE n INT",
		"CREATE EVENT purchase (category TEXT, price TEXT)",
		"UPSERT CONTACT 'a' SET country = 'DE', mail = 'a@x.example', tags = 'vip', history = '9', zip = '10115'",
		"UPSERT CONTACT 'b' SET country = 'PL ', history = '30.5', zip = '01067'", "TRACK purchase FOR 'a' AT '2026-01-02' (category = 'shoes', price = '9')",
		"TRACK purchase FOR 'b' AT '2026-01-02' (category = 'hats', price = '10')",
	} {
		mustDo(t, s, text)
	}
	for _, c := range []struct{ text, want string }{
		{"COUNT country = 'de'", "no contact has country 'de' | did you mean 'DE'?"},
		{"COUNT 'de' = country", "no contact has country 'de' | did you mean 'DE'?"},
		{"COUNT country = 'PL'", "no contact has country 'PL' | did you mean 'PL '?"},
		{"COUNT country = 'Atlantis'", "no contact has country 'Atlantis' | "},
		{"COUNT country IN ('de', 'pl')", "no contact has country 'de' | did you mean 'DE'?; no contact has country 'pl' | did you mean 'PL '?"},
		{"COUNT country LIKE 'de'", "LIKE without % or _ compares the whole text | write country CONTAINS 'de' to look inside the text, or country = 'de'; no contact has country 'de' | did you mean 'DE'?"},
		{"COUNT tags HAS 'VIP'", "no contact has tags 'VIP' | did you mean 'vip'?"},
		{"COUNT mail = 'A@x.example'", "no contact has mail 'A@x.example' | "},
		{"COUNT country = $c", "no contact has country 'dE' | did you mean 'DE'?"},
		{"COUNT DID purchase[category = 'shoe'] WITHIN 10y", "no event purchase has category 'shoe' | did you mean 'shoes'?"},
		{"COUNT last(purchase).category = 'shoe'", "no event purchase has category 'shoe' | did you mean 'shoes'?"},
		{"COUNT DID purchase[contact.country = 'de']", "no contact has country 'de' | did you mean 'DE'?"},
		{"SELECT id FROM contacts WHERE country = 'de'", "no contact has country 'de' | did you mean 'DE'?"},
		{"SELECT count(*) FROM contacts WHERE country = 'de'", "no contact has country 'de' | did you mean 'DE'?"},
		{"SELECT contact FROM purchase WHERE category = 'shoe'", "no event purchase has category 'shoe' | did you mean 'shoes'?"},
		{"COUNT country = 'de' OR country = 'DE'", ""}, // it found somebody
		{"COUNT country = 'DE' AND n = 1", ""},
		{"COUNT country LIKE 'd%'", ""},
		{"COUNT country LIKE $c", ""}, // a parameter is likely to be a pattern
		{"COUNT country > 'de'", ""},
		{"COUNT id = 'nobody'", ""},

		{"COUNT IN TOP 1 BY history", "history holds numbers as texts, which are ordered by their first letters: '9' comes after '30' | write TRY_CAST(history AS DECIMAL(2)) in its place"},
		{"SELECT max(history) FROM contacts", "history holds numbers as texts, which are ordered by their first letters: '9' comes after '30' | write TRY_CAST(history AS DECIMAL(2)) in its place"},
		{"SELECT id FROM contacts ORDER BY history", "history holds numbers as texts, which are ordered by their first letters: '9' comes after '30' | write TRY_CAST(history AS DECIMAL(2)) in its place"},
		{"COUNT history > '30'", "history holds numbers as texts, which are ordered by their first letters: '9' comes after '30' | write TRY_CAST(history AS DECIMAL(2)) in its place"},
		{"SELECT max(price) FROM purchase", "price holds numbers as texts, which are ordered by their first letters: '9' comes after '30' | write TRY_CAST(price AS DECIMAL(2)) in its place"},
		{"SELECT id FROM contacts ORDER BY zip", ""},
		{"SELECT id FROM contacts ORDER BY country", ""},
	} {
		params := map[string]schema.Value{}
		if strings.Contains(c.text, "$c") {
			params["c"] = schema.Value{Kind: schema.KindText, S: "dE"}
		}
		stats, err := s.Query(context.Background(), Request{Base: "shop", Text: c.text, Params: params}, &answers{})
		var got []string
		for _, w := range stats.Warnings {
			got = append(got, w.Msg+" | "+w.Hint)
		}
		if said := strings.Join(got, "; "); err != nil || said != c.want {
			t.Errorf("%s\n  says %s, %v\n  want %s", c.text, said, err, c.want)
		}
	}
}
