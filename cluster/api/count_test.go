package api

import (
	"fmt"
	"strconv"
	"testing"
)

// TestCountsAreRows holds COUNT, which compiles a condition once for all shards where it can, against the rows that a
// SELECT finds, which compiles it for each. The shards' dictionaries have other texts in another order.
func TestCountsAreRows(t *testing.T) {
	t.Parallel()
	s := openService(t)
	for _, text := range []string{"CREATE ATTRIBUTE city TEXT", "CREATE ATTRIBUTE born DATE", "CREATE EVENT view (page TEXT, n INT)", "CREATE EVENT buy (page TEXT)"} {
		mustDo(t, s, text)
	}
	for i := range 150 {
		mustDo(t, s, fmt.Sprintf("UPSERT CONTACT 'c%d' SET city = 'city %d', born = '19%d-0%d-11'", i, i*7%23, 50+i%50, 1+i%9))
		if i%3 > 0 {
			mustDo(t, s, fmt.Sprintf("TRACK view FOR 'c%d' AT now() - 1h (page = 'p%d', n = %d)", i, i*5%11, i))
		}
		if i%4 > 1 {
			mustDo(t, s, fmt.Sprintf("TRACK buy FOR 'c%d' (page = 'p%d')", i, i*3%11))
		}
	}
	for _, cond := range []string{
		"id = 'c7'", "id IN ('c7', 'c8', 'nobody')", "NOT id = 'c7'", "id = 'c7' OR city = 'city 3'", "DID view[contact = 'c7']",
		"city = 'city 7'", "city IN ('city 1', 'city 2', 'x')", "city LIKE '%1%'", "city <> 'city 5'", "city > 'city 3'", "upper(city) = 'CITY 9'",
		"month(born) = 3", "year(born) < 1960 AND city LIKE '%2'", "DID view[page IN ('p1', 'p2')]", "DID view[page LIKE '%1'] AND NOT DID buy",
		"DID SEQUENCE (view THEN buy[page = view.page])", "count(view) = count(buy)", "last(view).time < last(buy).time", "last(view).page = last(buy).page",
		"DID view AND (NEVER DID buy OR last(buy).time < last(view).time)", "sum(view.n) > 50", "distinct(view.page) = 1", "city = 'city 7' OR length(city) = 6",
		"IN TOP 7 BY sum(view.n)", "IN TOP 10 PERCENT BY sum(view.n) AND city LIKE '%1%'",
	} {
		rows := &answers{}
		if _, err := s.Query(t.Context(), Request{Base: "shop", Text: "SELECT id FROM contacts WHERE " + cond}, rows); err != nil {
			t.Fatalf("%s: %v", cond, err)
		}
		if got := mustDo(t, s, "COUNT "+cond); got != strconv.Itoa(len(rows.Rows)) || len(rows.Rows) == 0 {
			t.Errorf("%s: %s, but %d rows", cond, got, len(rows.Rows))
		}
	}
}
