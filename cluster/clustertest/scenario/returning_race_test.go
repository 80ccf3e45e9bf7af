package scenario_test

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

// inRace runs a statement from several callers at once, each for some rounds, and returns the sorted rows of all answers. The statement
// gets a different number each time.
func inRace(t *testing.T, run func(text string) (*answers, error), statement func(n int) string) (rows []string) {
	t.Helper()
	var mu sync.Mutex
	var callers sync.WaitGroup
	for caller := range raceCallers {
		callers.Go(func() {
			for round := range raceRounds {
				text := statement(1 + caller*raceRounds + round)
				answer, err := run(text)
				if err != nil {
					t.Errorf("%s: %v", text, err)
					return
				}
				mu.Lock()
				rows = append(rows, answer.Rows...)
				mu.Unlock()
			}
		})
	}
	callers.Wait()
	slices.Sort(rows)
	return rows
}

const raceCallers, raceRounds = 8, 8

const countersSchema = `CREATE ATTRIBUTE n INT
	CREATE ATTRIBUTE coupon AS concat('C', n)
	CREATE OBJECT wallet (n INT)
	CREATE LOOKUP counter (name TEXT, n INT) KEY name
	INSERT INTO contacts (id, n) VALUES ('a', 0), ('7', 0)
	INSERT INTO wallet (contact, id, n) VALUES ('a', 'w', 0)
	INSERT INTO counter (name, n) VALUES ('c', 0)`

func TestReturningShowsWhatItsStatementWrote(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	// Each number from 1 on must be returned once. # is the number of the call.
	for statement, row := range map[string]string{
		"UPDATE contacts SET n = n + 1 WHERE id = 'a' RETURNING n":                                                                      "#",
		"UPDATE contacts SET n = n + 1 WHERE id = '7' RETURNING coupon":                                                                 "C#",
		"UPDATE contacts SET n = # WHERE id = 'a' RETURNING n":                                                                          "#",
		"UPDATE contacts SET n = n + 1 WHERE id = 'a' RETURNING n + (SELECT max(k.n) FROM counter k)":                                   "#",
		"UPDATE contacts c SET n = c.n + v.d FROM (VALUES ('a', 1)) v (id, d) WHERE v.id = c.id RETURNING c.n":                          "#",
		"UPDATE wallet SET n = n + 1 WHERE contact = 'a' RETURNING concat(id, n)":                                                       "w#",
		"UPDATE counter SET n = n + 1 WHERE name = 'c' RETURNING *":                                                                     "c | #",
		"INSERT INTO contacts (id, n) VALUES ('b', 1) ON CONFLICT (id) DO UPDATE SET n = contacts.n + 1 RETURNING n":                    "#",
		"INSERT INTO contacts (id, n) VALUES ('b', #) ON CONFLICT (id) DO UPDATE SET n = excluded.n RETURNING n":                        "#",
		"INSERT INTO counter (name, n) VALUES ('d', 1) ON CONFLICT (name) DO UPDATE SET n = counter.n + 1 RETURNING n":                  "#",
		"INSERT INTO wallet (contact, id, n) VALUES ('a', 'v', 1) ON CONFLICT (contact, id) DO UPDATE SET n = wallet.n + 1 RETURNING n": "#",
	} {
		t.Run(statement, func(t *testing.T) {
			s := openService(t)
			converse(t, s, countersSchema)
			numbered := func(text string, n int) string { return strings.ReplaceAll(text, "#", fmt.Sprint(n)) }
			var want []string
			for n := range raceCallers * raceRounds {
				want = append(want, numbered(row, n+1))
			}
			slices.Sort(want)
			got := inRace(t, func(text string) (*answers, error) { return do(s, text) }, func(n int) string { return numbered(statement, n) })
			if !slices.Equal(got, want) {
				t.Errorf("got %q; want each number once", got)
			}
		})
	}
}

func TestReturningShowsARowThatIsDeletedAtOnce(t *testing.T) {
	t.Parallel()
	s := openService(t)
	converse(t, s, countersSchema)
	var want []string
	for n := range raceCallers * raceRounds {
		want = append(want, fmt.Sprintf("k%d | %d", n+1, 2*(n+1)))
	}
	slices.Sort(want)
	insertAndClear := func(text string) (*answers, error) {
		answer, err := do(s, text)
		if err == nil {
			_, err = do(s, "DELETE FROM contacts WHERE n > 0")
		}
		return answer, err
	}
	got := inRace(t, insertAndClear, func(n int) string {
		return fmt.Sprintf("INSERT INTO contacts (id, n) VALUES ('k%d', %[1]d) RETURNING id, 2 * n", n)
	})
	if !slices.Equal(got, want) {
		t.Errorf("got %q; want each inserted row", got)
	}
}
