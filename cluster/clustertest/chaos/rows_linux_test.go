package chaos

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
)

// rowState is the model of a contact, an object or a row of a look-up.
type rowState struct {
	exists     bool
	n, version int
}

func (s rowState) String() string {
	if !s.exists {
		return ""
	}
	return fmt.Sprintf("%d,%d", s.n, s.version)
}

// rowStatement is a statement about one row. A write changes it if it exists and meets a condition, and may create it.
type rowStatement struct {
	text    string
	onlyIf  func(rowState) bool // nil for a SELECT
	change  func(rowState) rowState
	created rowState
}

// rowModel takes the row that a SELECT has shown, whether a write has changed one, or nil if that is unknown.
var rowModel = porcupine.Model{
	Init: func() any { return rowState{} },
	Step: func(state, input, output any) (bool, any) {
		row, s := state.(rowState), input.(rowStatement)
		switch {
		case s.onlyIf == nil:
			return output == row.String(), row
		case !row.exists:
			return output == nil || output == s.created.exists, s.created
		case s.onlyIf(row):
			return output != false, s.change(row)
		}
		return output != true, row
	},
}

type sharedRow struct{ table, key, values string }

var sharedRows = []sharedRow{{"contacts", "id", "'a'"}, {"card", "contact, id", "'owner', 'a'"}, {"stock", "id", "'a'"}}

func (r sharedRow) draw(random *rand.Rand, version int) rowStatement {
	k := 1 + random.IntN(9)
	always := func(rowState) bool { return true }
	add := func(k int) func(rowState) rowState {
		return func(s rowState) rowState { return rowState{true, s.n + k, s.version} }
	}
	inserted := rowState{true, k, version}
	insert := fmt.Sprintf("INSERT INTO @ (%s, n, version) VALUES (%s, #, %d) ON CONFLICT (%[1]s) DO UPDATE SET ", r.key, r.values, version)
	all := []rowStatement{
		{text: "SELECT n, version FROM @ WHERE id = 'a'"},
		{text: "SELECT n, version FROM @ WHERE id = 'a'"},
		{text: "UPDATE @ SET n = n + # WHERE id = 'a'", onlyIf: always, change: add(k)},
		{text: "UPDATE @ SET n = n - # WHERE id = 'a' AND n >= #", onlyIf: func(s rowState) bool { return s.n >= k }, change: add(-k)},
		{
			text:   "UPDATE @ SET n = greatest(n - j.k, 0) FROM (VALUES (#)) j (k) WHERE id = 'a'",
			onlyIf: always,
			change: func(s rowState) rowState { return add(-min(k, s.n))(s) },
		},
		{
			text:   "DELETE FROM @ WHERE id = 'a' AND n < #",
			onlyIf: func(s rowState) bool { return s.n < k },
			change: func(rowState) rowState { return rowState{} },
		},
		{
			text:   "UPDATE @ SET n = coalesce((SELECT n FROM @ WHERE id = 'a' ORDER BY n LIMIT 1), 0) + # WHERE id = 'a'",
			onlyIf: always,
			change: add(k),
		},
		{text: insert + "n = @.n + excluded.n", onlyIf: always, change: add(k), created: inserted},
		{
			text:    insert + "n = excluded.n, version = excluded.version WHERE @.version < excluded.version",
			onlyIf:  func(s rowState) bool { return s.version < version },
			change:  func(rowState) rowState { return inserted },
			created: inserted,
		},
	}
	s := all[random.IntN(len(all))]
	s.text = strings.NewReplacer("@", r.table, "#", fmt.Sprint(k)).Replace(s.text)
	return s
}

var changedOne = regexp.MustCompile(`\b1 (contact|object|row) `)

// run sends a statement once. It is false if that has certainly had no effect.
func (s rowStatement) run(t *testing.T, through *process, began time.Time) (op porcupine.Operation, counts bool) {
	op = porcupine.Operation{Input: s, Call: int64(time.Since(began))}
	answer, err := through.request(t.Context(), http.MethodPost, "/v1/query?format=csv&base="+base, nil, s.text)
	op.Return = int64(time.Since(began))
	switch {
	case err == nil && s.onlyIf == nil:
		_, row, _ := strings.Cut(answer, "\n")
		op.Output = strings.TrimSpace(row)
	case err == nil:
		op.Output = changedOne.MatchString(answer)
	case hasStatus(err, http.StatusBadRequest):
		t.Errorf("%s: %v", s.text, err)
	default:
		op.Return = math.MaxInt64
		saysTryAgain := hasStatus(err, http.StatusServiceUnavailable) && !strings.Contains(err.Error(), "OUTCOME_UNKNOWN")
		return op, s.onlyIf != nil && !saysTryAgain && !errors.Is(err, syscall.ECONNREFUSED)
	}
	return op, true
}

func TestRowsAreLinearizable(t *testing.T) {
	const statementsPerClient = 60
	c := startCluster(t, 3)
	c.newWorkload()
	for _, definition := range []string{
		"UPSERT CONTACT 'owner' SET n = 0, version = 0",
		"CREATE OBJECT card (n INT, version INT)",
		"CREATE LOOKUP stock (n INT, version INT) KEY id",
	} {
		c.anyNode().ask(definition)
	}
	var mu sync.Mutex
	histories := map[sharedRow][]porcupine.Operation{}
	began := time.Now()
	for round := range max(2, scaled(6)) {
		victim := c.anyNode()
		if round%2 == 0 {
			victim = c.catalogLeader()
		}
		var clients, underWay sync.WaitGroup
		for _, row := range sharedRows {
			for _, through := range append(c.serving(), c.anyNode()) {
				random := rand.New(rand.NewPCG(c.random.Uint64(), 0))
				underWay.Add(1)
				clients.Go(func() {
					for i := range statementsPerClient {
						if i == statementsPerClient/3 {
							underWay.Done()
						}
						if op, counts := row.draw(random, round*statementsPerClient+i+random.IntN(9)).run(t, through, began); counts {
							mu.Lock()
							histories[row] = append(histories[row], op)
							mu.Unlock()
						}
					}
				})
			}
		}
		underWay.Wait()
		victim.kill()
		clients.Wait()
		start(victim)
	}
	for _, row := range sharedRows {
		verdict := porcupine.CheckOperationsTimeout(rowModel, histories[row], time.Minute)
		if n := len(histories[row]); verdict != porcupine.Ok || n < 2*statementsPerClient {
			t.Errorf("the history of %d statements on a row of %s: %s", n, row.table, verdict)
		}
	}
}
