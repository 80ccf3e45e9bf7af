package node

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/storage/schema"
)

// TestApart: the answers are the same whether the groups are asked in one place or in several.
func TestApart(t *testing.T) {
	n := open(t, Config{})
	sch := groupedBase(t, n, 16)
	for _, text := range []string{
		"SELECT id, city FROM contacts WHERE ltv > 500",
		"SELECT id, city FROM contacts WHERE ltv > 500 LIMIT 700",
		"SELECT id, mail FROM contacts ORDER BY ltv DESC, mail LIMIT 40",
		"SELECT id, score FROM contacts WHERE city < 'city 3' ORDER BY score",
		"SELECT id FROM contacts WHERE id = 'c17'",
		"SELECT id FROM contacts WHERE id IN ('c1', 'c2', 'c3', 'c4', 'nobody') ORDER BY id",
		"SELECT city, count(*), sum(ltv), median(ltv), count(DISTINCT mail) FROM contacts GROUP BY city ORDER BY count(*) DESC, city LIMIT 30",
		"SELECT count(*), avg(score) FROM contacts WHERE ltv > 1e12",
		"SELECT contact, count(*) FROM buy GROUP BY contact ORDER BY contact",
		"SELECT id, ntile(4, ltv DESC) AS part FROM contacts ORDER BY id LIMIT 50",
	} {
		n.groupsPerFragment = 0
		want := answerOf(t, n, sch, text)
		for _, n.groupsPerFragment = range []int{1, 3, 15, 16} {
			got := answerOf(t, n, sch, text)
			if len(want) == 0 || !slices.Equal(got, want) {
				t.Errorf("%s\nin places of %d groups: %d rows %.300q\nin one: %d rows %.300q", text, n.groupsPerFragment, len(got), got, len(want), want)
			}
		}
	}
	for _, text := range []string{"COUNT ltv > 500", "COUNT DID buy", "COUNT id = 'c5'", "COUNT id IN ('c5', 'c6', 'x')"} {
		var all []string
		for _, n.groupsPerFragment = range []int{0, 1, 5} {
			all = append(all, fmt.Sprint(counted(t, n, sch, text)))
		}
		if all[0] == "0" || len(slices.Compact(all)) != 1 {
			t.Errorf("%s: %s", text, strings.Join(all, ", "))
		}
	}
}

func statsOf(t testing.TB, n *Node, sch *schema.Schema) Stats {
	t.Helper()
	stats, err := n.Stats(t.Context(), sch)
	if err != nil {
		t.Fatal(err)
	}
	return stats
}
