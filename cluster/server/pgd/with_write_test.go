package pgd

import "testing"

func TestWriteAfterWith(t *testing.T) {
	for text, want := range map[string]string{
		"WITH a AS (SELECT 1) UPDATE contacts SET n = 1":                                       "update",
		"with a (n) as (values (1)), b as (select ')') insert into tick select * from a":       "insert",
		"/* ) */ WITH a AS (WITH b AS (SELECT 1) SELECT * FROM b) -- SELECT\nDELETE FROM tick": "delete",
		"WITH a AS (SELECT 1) SELECT (1) update FROM a":                                        "",
		"WITH a AS (SELECT 1) (SELECT * FROM a) FOR UPDATE":                                    "",
		"SELECT (1) update":   "",
		"WITH a AS (SELECT 1": "",
	} {
		if got := writeAfterWith(text); got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
		if want != "" && ofCatalog(text) {
			t.Errorf("%s is taken for a query of the catalog", text)
		}
	}
}
