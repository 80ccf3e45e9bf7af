package api

import (
	"strings"
	"testing"
)

func TestObjects(t *testing.T) {
	t.Parallel()
	s := openService(t)
	says(t, s,
		"CREATE OBJECT pet (species TEXT, born DATE)", "object pet created",
		"UPSERT OBJECT pet 'p1' FOR 'c1' (species = 'cat', born = '2020-01-02')", "1 contact created, 1 object stored",
		"UPSERT OBJECT pet 'p1' FOR 'c1' (born = NULL)", "1 object stored",
		"UPSERT OBJECT pet 'p2' FOR 'c1' (species = 'dog', weight = 12.5)", "1 object stored",
		"UPSERT OBJECT pet 'p1' FOR 'c2' (species = 'cat')", "1 contact created, 1 object stored",
		"COUNT HAS pet", "2",
		"COUNT HAS pet[species = 'dog']", "1",
		"COUNT HAS pet[born IS NULL AND species = 'cat']", "2",
		"COUNT count(pet) >= 2", "1",
		"SELECT contact, id, species, weight FROM pet ORDER BY contact, id", "c1 | p1 | cat | null\nc1 | p2 | dog | 12.5\nc2 | p1 | cat | null",
		"SHOW OBJECTS", "pet | null | null | 3\npet | id | TEXT | null\npet | species | TEXT | null\npet | born | DATE | null\npet | weight | DECIMAL(6) | null",
		"SHOW EVENTS", "",
		"DESCRIBE OBJECT pet", lines(
			"contact | TEXT | 3 | 0 | 0 | 2 | c1 | c2 | c1 2 (66.7 %), c2 1 (33.3 %)",
			"id | TEXT | 3 | 0 | 0 | 2 | p1 | p2 | p1 2 (66.7 %), p2 1 (33.3 %)",
			"species | TEXT | 3 | 0 | 0 | 2 | cat | dog | cat 2 (66.7 %), dog 1 (33.3 %)",
			"born | DATE | 0 | 3 | 1 | 0 | null | null | null",
			"weight | DECIMAL(6) | 1 | 2 | 0.6667 | 1 | 12.500000 | 12.500000 | null",
		),
		"DELETE OBJECT pet 'p1' FOR 'c2'", "1 object deleted",
		"DELETE OBJECT pet 'p1' FOR 'c2'", "1 id did not exist",
		"COUNT HAS pet", "1",
		"DELETE FROM pet WHERE species = 'dog'", "1 object deleted",
		"COUNT count(pet) = 1", "1",
		"ALTER OBJECT pet ADD (chip TEXT)", "object pet changed",
		"RENAME OBJECT pet TO animal", "object pet is called animal now",
	)
}

func TestObjectsOfContact(t *testing.T) {
	t.Parallel()
	s := openService(t)
	for _, text := range []string{
		"CREATE OBJECT pet (species TEXT)", "CREATE EVENT buy (n INT)", "UPSERT CONTACT 'c' SET created_at = '2026-01-01'",
		"UPSERT OBJECT pet 'p2' FOR 'c' (species = 'dog')", "UPSERT OBJECT pet 'p1' FOR 'c' (species = 'cat')",
		"TRACK buy FOR 'c' AT '2026-01-02' (n = 1)", "TRACK buy FOR 'c' AT '2026-01-03' (n = 2)",
		"CREATE WATERFALL w AS cats: HAS pet[species = 'cat'], rest", "CREATE SEGMENT owners AS HAS pet",
	} {
		mustDo(t, s, text)
	}
	says(t, s,
		"SHOW CONTACT 'c'", lines(
			"null | attribute | id | c", "null | attribute | created_at | 2026-01-01T00:00:00Z",
			"null | segment | w.cats | waterfall", "null | segment | owners | condition",
			"null | object | pet | id = 'p1', species = 'cat'", "null | object | pet | id = 'p2', species = 'dog'",
			"2026-01-03 00:00:00Z | event | buy | n = 2", "2026-01-02 00:00:00Z | event | buy | n = 1",
		),
		"SHOW CONTACT 'c' LIMIT 1", lines(
			"null | attribute | id | c", "null | attribute | created_at | 2026-01-01T00:00:00Z",
			"null | segment | w.cats | waterfall", "null | segment | owners | condition",
			"null | object | pet | id = 'p1', species = 'cat'", "null | more | null | 1 more object; LIMIT 2 shows all",
			"2026-01-03 00:00:00Z | event | buy | n = 2", "null | more | null | 1 older event; LIMIT 2 shows all",
		),
		"SHOW SEGMENTS OF CONTACT 'c'", "w.cats | waterfall | null\nowners | condition | null",
	)
}

func TestLookups(t *testing.T) {
	t.Parallel()
	s := openService(t)
	says(t, s,
		"CREATE LOOKUP store (type TEXT, n INT) KEY store_id", "look-up store created",
		"CREATE EVENT sale (store_id TEXT, amount INT)", "event sale created",
		"UPSERT LOOKUP store 's1' (type = 'outlet', n = 1)", "1 row created",
		"UPSERT LOOKUP store 's1' (n = 2)", "1 row updated",
		"UPSERT LOOKUP store 's2' (type = 'mall')", "1 row created",
		"TRACK sale FOR 'a' AT '2026-01-01' (store_id = 's1', amount = 5)", "1 contact created, 1 event stored",
		"TRACK sale FOR 'b' AT '2026-01-01' (store_id = 's2', amount = 7)", "1 contact created, 1 event stored",
		"TRACK sale FOR 'c' AT '2026-01-01' (store_id = 's3', amount = 7)", "1 contact created, 1 event stored",
		"COUNT DID sale[store.type = 'outlet']", "1",
		"COUNT DID sale[store.n IS NULL]", "2",
		"SELECT store.type, sum(amount) FROM sale GROUP BY 1 ORDER BY 1", "mall | 7\noutlet | 5\nnull | 7",
		"CREATE SEGMENT outlets AS DID sale[store.type = 'outlet' AND store.n = 2]", "segment outlets created",
		"COUNT IN SEGMENT outlets", "1",
		"DROP LOOKUP store", "CONFLICT: the look-up store cannot be dropped: it is used by the segment outlets",
		"UPSERT LOOKUP store 's3' (type = 'outlet', n = 2)", "1 row created",
		"COUNT IN SEGMENT outlets", "2",
		"DELETE LOOKUP store 's1'", "1 row deleted",
		"DELETE LOOKUP store 's1'", "1 key did not exist",
		"COUNT IN SEGMENT outlets", "1",
		"UPSERT LOOKUP store 's4' (type = '"+strings.Repeat("x", 1_000_000)+"')", "LIMIT: a row of a look-up takes at most 65536 bytes",
		"UPSERT LOOKUP store 's4' (type = 5)", "TYPE_MISMATCH: type is TEXT; 5 is INT",
		"DROP SEGMENT outlets", "segment outlets dropped",
		"RENAME LOOKUP store TO shop", "look-up store is called shop now",
		"COUNT DID sale[shop.type = 'outlet']", "1",
		"DROP LOOKUP shop", "look-up shop dropped",
	)
	for _, text := range []string{"SHOW LOOKUPS", "SHOW LISTS", "SHOW WATERFALLS"} {
		mustDo(t, s, text)
	}
}

func TestLists(t *testing.T) {
	t.Parallel()
	s := openService(t)
	for i, c := range []string{"AT", "PL", "PL", "US"} {
		mustDo(t, s, "UPSERT CONTACT 'c"+string(rune('0'+i))+"' SET country = '"+c+"', n = "+string(rune('0'+i)))
	}
	says(t, s,
		"CREATE LIST eu ('AT', 'PL', 'PL')", "list eu created with 2 values",
		"COUNT country IN LIST eu", "3",
		"COUNT country NOT IN LIST eu", "1",
		"CREATE LIST eu ('AT')", "EXISTS: there is a list eu already",
		"CREATE SEGMENT europeans AS country IN LIST eu", "segment europeans created",
		"ALTER LIST eu ADD 'US', 'AT'", "list eu has 3 values now; 1 value had been in it",
		"COUNT IN SEGMENT europeans", "4",
		"ALTER LIST eu REMOVE 'US', 'XX'", "list eu has 2 values now; 1 value had not been in it",
		"CREATE OR REPLACE LIST eu ('AT')", "list eu replaced with 1 value",
		"COUNT IN SEGMENT europeans", "1",
		"DROP LIST eu", "CONFLICT: the list eu cannot be dropped: it is used by the segment europeans",
		"CREATE LIST ns (1, 2.0, 'x')", "list ns created with 3 values",
		"COUNT n IN LIST ns", "2",
		"CREATE LIST f FROM 'x.csv'", "INVALID: the server reads no files",
	)
}

func TestWaterfalls(t *testing.T) {
	t.Parallel()
	s := openService(t)
	manyContacts(t, s, 100)
	says(t, s,
		"CREATE WATERFALL w AS low: n < 10, mid: n < 50, rest", "waterfall w created with 3 parts",
		"COUNT IN SEGMENT w.low", "10",
		"COUNT IN SEGMENT w.mid", "40",
		"COUNT IN SEGMENT w.rest", "50",
		"CREATE OR REPLACE WATERFALL w AS low: n < 20, rest", "waterfall w replaced with 2 parts",
		"COUNT IN SEGMENT w.rest", "80",
		"RENAME WATERFALL w TO v", "waterfall w is called v now",
		"DROP SEGMENT v", "INVALID: v is a waterfall, not a segment",
		"DROP WATERFALL v", "waterfall v dropped",
	)
}

// TestDescribeThings shows objects, look-ups, lists and waterfalls, and what uses them.
func TestDescribeThings(t *testing.T) {
	t.Parallel()
	s := openService(t)
	for _, text := range []string{
		"CREATE OBJECT pet (n INT)", "UPSERT OBJECT pet 'p' FOR 'c' (n = 1)", "CREATE LOOKUP store (city TEXT) KEY store_id",
		"UPSERT LOOKUP store 's1' (city = 'Porto')", "CREATE LIST eu ('PL', 'AT')", "CREATE EVENT sale (store_id TEXT)",
		"CREATE SEGMENT seg AS DID sale[store.city = 'Porto'] AND id IN LIST eu", "CREATE WATERFALL w AS a: HAS pet, rest",
	} {
		mustDo(t, s, text)
	}
	for text, want := range map[string][]string{
		"DESCRIBE BASE shop":   {"object | pet | 1", "look-up | store | 1", "list | eu | 2", "segments | null | 2"},
		"DESCRIBE store":       {"kind | look-up", "key | store_id", "column | city TEXT", "rows | null | 1", "used by | segment seg", "for example | s1"},
		"DESCRIBE LIST eu":     {"kind | list", "rows | null | 2", "used by | segment seg", "for example | AT"},
		"DESCRIBE seg":         {"uses | event sale", "uses | look-up store", "uses | list eu"},
		"DESCRIBE w":           {"kind | waterfall", "part | a: HAS pet | 1 | 1", "part | rest | 0 | 0", "uses | object pet"},
		"DESCRIBE WATERFALL w": {"kind | waterfall"},
		"SHOW SEGMENTS":        {"seg | condition", "w.a | waterfall | null | HAS pet", "w.rest | waterfall | null | null"},
		"SHOW WATERFALLS":      {"w | a | HAS pet", "w | rest | null"},
		"SHOW LOOKUPS":         {"store | store_id | city TEXT | 1"},
		"SHOW LISTS":           {"eu | complete | 2"},
		"SHOW STORAGE":         {"shop | object | pet", "shop | look-up | store", "shop | list | eu"},
	} {
		to, err := do(s, text)
		for _, line := range want {
			if err != nil || !strings.Contains("\n"+to.String(), "\n"+line) {
				t.Errorf("%s: %v, want %s\n%s", text, err, line, to.String())
			}
		}
	}
}

// TestCheckThings looks at statements and does not carry them out.
func TestCheckThings(t *testing.T) {
	t.Parallel()
	s := openService(t)
	mustDo(t, s, "CREATE LIST eu ('AT')")
	mustDo(t, s, "CREATE LOOKUP store (type TEXT) KEY store_id")
	for text, want := range map[string]string{
		"CREATE OBJECT pet (species TEXT)":               "",
		"UPSERT OBJECT pet 'p' FOR 'c' (id = 'x')":       "the id of an object does not change",
		"DELETE OBJECT pet 'p' FOR 'c'":                  "there is no type of objects called pet",
		"UPSERT LOOKUP store 's' (color = 'x')":          "there is no column color",
		"DELETE LOOKUP shop 's'":                         "there is no look-up shop",
		"ALTER LIST au ADD 'x'":                          "there is no list au",
		"CREATE LIST eu ('x')":                           "there is a list eu already",
		"CREATE WATERFALL w AS a, b":                     "a has no condition",
		"DROP LOOKUP shop":                               "there is no look-up shop",
		"RENAME LIST eu TO eu":                           "there is a list eu already",
		"COUNT id IN LIST eu":                            "",
		"CREATE LOOKUP store (type TEXT) KEY store_id":   "there is a look-up store already",
		"CREATE SEGMENT x AS DID sale[store.type = 'x']": "there is no event sale",
		"EXPLAIN COUNT id IN LIST eu":                    "",
		"OVERLAP a, b":                                   "there is no segment a",
	} {
		got := s.Check(t.Context(), "shop", text)
		if want == "" && got.Err != nil || want != "" && (got.Err == nil || !strings.Contains(got.Err.Error(), want)) {
			t.Errorf("%s: %v, want %q", text, got.Err, want)
		}
	}
	if sch, _ := s.Schema("shop"); len(sch.Events) != 0 || len(sch.Segments) != 0 || len(sch.Tables) != 2 {
		t.Errorf("a look changed the schema: %+v", sch)
	}
}
