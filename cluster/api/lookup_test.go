package api

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/query/complete"
	"github.com/musterdb/muster/query/diag"
)

// smallCatalogue returns a base whose products have numeric ids. Nobody has bought 100, and 5 is not in the catalogue.
func smallCatalogue(t *testing.T) *Session {
	t.Helper()
	s := openService(t)
	manyContacts(t, s, 3)
	converse(t, s, `CREATE EVENT line (sku INT)
		CREATE LOOKUP product (department TEXT, partner INT, tags SET) KEY sku
		UPSERT LOOKUP product '9' (department = 'PRODUCE', partner = 27, tags = set('new', 'raw'))
		UPSERT LOOKUP product '27' (department = 'PRODUCE', partner = 9)
		UPSERT LOOKUP product '100' (department = 'DELI')
		TRACK line FOR 'c0' (sku = 9)
		TRACK line FOR 'c0' (sku = 27)
		TRACK line FOR 'c1' (sku = 9)
		TRACK line FOR 'c2' (sku = 5)`)
	return s
}

func TestValuesHasAnInteger(t *testing.T) {
	t.Parallel()
	s := smallCatalogue(t)
	converse(t, s, `COUNT NOT values(line.sku) HAS last(line).sku => 0
		COUNT values(line.sku) HAS ANY (27, 5) => 2
		COUNT values(line.sku) HAS ALL (27, 9) => 1
		COUNT values(line.sku) HAS '09' => 0
		COUNT values(line.product.department) HAS NONE ('PRODUCE', 'DELI') => 1
		COUNT NOT values(line.product.partner) HAS ALL (9, 27) => 2
		SELECT count(*) FROM line WHERE contact IN (values(line.product.partner) HAS 9) => 2
		SELECT id, values(line.sku) HAS last(line).product.partner FROM contacts ORDER BY id => c0 | true; c1 | false; c2 | null
		SELECT id FROM contacts WHERE NOT values(line.sku) HAS last(line).product.partner => c1
		CREATE LIVE SEGMENT offered AS NOT values(line.sku) HAS last(line).product.partner
		COUNT IN SEGMENT offered => 1`)
	_, err := do(s, "COUNT set('9') HAS last(line).sku")
	if known, ok := errors.AsType[*diag.Error](err); !ok || known.Hint != "write CAST(last(line).sku AS TEXT)" {
		t.Errorf("%+v, want a hint with a cast", known)
	}
}

func TestLookupsGetHelp(t *testing.T) {
	t.Parallel()
	s := smallCatalogue(t)
	for text, want := range map[string]string{
		"COUNT DID line[product.":                         "department",
		"COUNT DID line[prod":                             "product.department",
		"SELECT 1 FROM product WHERE dep":                 "department",
		"COUNT last(line).product.":                       "partner",
		"COUNT mode(line.product.":                        "department",
		"COUNT DID line[product.department = 'P":          "'PRODUCE'",
		"SELECT 1 FROM product p WHERE p.department = 'D": "'DELI'",
	} {
		got := s.Complete(t.Context(), "shop", text, len(text)).Candidates
		if !slices.ContainsFunc(got, func(c complete.Candidate) bool { return c.Text == want }) {
			t.Errorf("%s: %v, want %s", text, got, want)
		}
	}
	for _, text := range []string{"COUNT DID line[department = 'x']", "COUNT mode(line.department) = 'x'"} {
		_, err := do(s, text)
		if known, ok := errors.AsType[*diag.Error](err); !ok || known.Hint != "did you mean product.department?" {
			t.Errorf("%s: %+v", text, known)
		}
	}
	for column, want := range map[string]string{"department": "top | PRODUCE | 2", "partner": "max | 27", "tags": "top | raw | 1"} {
		if got := mustDo(t, s, "DESCRIBE product."+column); !strings.Contains(got, want) {
			t.Errorf("%s lacks %q:\n%s", column, want, got)
		}
	}

	warnings := func(s *Session, text string) string {
		result, err := s.Query(t.Context(), Request{Base: "shop", Text: text}, &answers{})
		if err != nil {
			t.Fatal(err)
		}
		return fmt.Sprint(result.Warnings)
	}
	converse(t, s, "CREATE ATTRIBUTE secret TEXT PERSONAL")
	masked := withToken(t, s, "r ROLES read ON shop")
	converse(t, masked, "DESCRIBE product.department => FORBIDDEN")
	for _, text := range []string{"COUNT DID line[product.department = 'produce']", "COUNT last(line).product.department IN ('produce')"} {
		if got := warnings(s, text); !strings.Contains(got, "did you mean 'PRODUCE'?") {
			t.Errorf("%s warns %s", text, got)
		}
		if got := warnings(masked, text); got != "[]" {
			t.Errorf("%s tells a caller with a mask %s", text, got)
		}
	}
	if got := warnings(s, "COUNT DID line[product.department = 'DELI']"); got != "[]" {
		t.Errorf("a value that a row has gets %s", got)
	}
}

func TestSubselectsOfLookups(t *testing.T) {
	t.Parallel()
	s := smallCatalogue(t)
	converse(t, s, "TRACK line FOR 'c2' (partner = 9)")
	for where, want := range map[string]string{
		"sku IN (SELECT sku FROM product WHERE partner = 9)":                              "1",
		"l.sku IN (SELECT p.sku FROM product p WHERE p.tags IS NULL) AND contact <> 'c1'": "1",
		"EXISTS (SELECT * FROM product p WHERE l.sku = p.sku AND department = 'PRODUCE')": "3",
		"NOT EXISTS (SELECT 1 FROM product WHERE sku = l.sku AND tags HAS 'raw')":         "3",
	} {
		text := "SELECT count(*) FROM line l WHERE " + where
		converse(t, s, text+" => "+want)
		if strings.Contains(mustDo(t, s, "EXPLAIN "+text), "in the shards: ") {
			t.Errorf("%s is more than one plan", text)
		}
	}
	converse(t, s, `SELECT count(*) FROM line WHERE sku NOT IN (SELECT sku FROM product) => 1
		SELECT count(*) FROM line WHERE partner IN (SELECT sku FROM product) => 1
		SELECT count(*) FROM line WHERE sku IN (SELECT partner FROM product WHERE sku = 9) => 1
		SELECT count(*) FROM line WHERE sku IN (SELECT sku FROM product ORDER BY sku LIMIT 1) => 2
		SELECT count(*) FROM line l WHERE EXISTS (SELECT count(*) FROM product p WHERE p.sku = l.sku) => 5
		SELECT count(*) FROM line l WHERE EXISTS (SELECT 1 FROM product p WHERE p.sku <> l.sku) => 4
		WITH product AS (SELECT sku FROM line WHERE sku = 5) SELECT count(*) FROM line WHERE sku IN (SELECT sku FROM product) => 1
		SELECT id FROM contacts WHERE id IN (SELECT contact FROM line WHERE sku IN (SELECT sku FROM product WHERE partner = 9)) => c0`)
}

func TestEveryTableIsSuggestedAndCompleted(t *testing.T) {
	t.Parallel()
	s := smallCatalogue(t)
	converse(t, s, "CREATE OBJECT vehicle (n INT)\nCREATE LIST blocked ('a')")
	const updatable = "contacts vehicle product"
	const writable, all = updatable + " line", updatable + " line blocked"
	for statement, tables := range map[string]string{
		"SELECT 1 FROM @":                                             all,
		"SELECT 1 FROM line l JOIN @ t ON TRUE":                       all,
		"SELECT (SELECT count(*) FROM @) FROM contacts":               all,
		"SELECT id FROM contacts WHERE id IN (SELECT contact FROM @)": all,
		"UPDATE contacts SET n = (SELECT count(*) FROM @) WHERE TRUE": all,
		"DESCRIBE @":                    all,
		"INSERT INTO @ (n) VALUES (1)":  writable,
		"DELETE FROM @ WHERE TRUE":      writable,
		"UPDATE @ SET n = 1 WHERE TRUE": updatable,
	} {
		before, after, _ := strings.Cut(statement, "@")
		for table := range strings.FieldsSeq(tables) {
			_, err := do(s, before+table+"x"+after)
			if known, ok := errors.AsType[*diag.Error](err); !ok || known.Hint != "did you mean "+table+"?" {
				t.Errorf("%s with %sx: %v", statement, table, err)
			}
			typed := before + table[:2]
			offered := s.Complete(t.Context(), "shop", typed, len(typed)).Candidates
			if !strings.Contains(before, "(") && !slices.ContainsFunc(offered, func(c complete.Candidate) bool { return c.Text == table }) {
				t.Errorf("%s: %v, want %s", typed, offered, table)
			}
		}
	}
}
