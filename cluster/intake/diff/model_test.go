package diff_test

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/api"
	"github.com/musterdb/muster/cluster/clustertest/fixture"
	"github.com/musterdb/muster/cluster/httpd"
	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/cluster/intake/diff"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/testseed"
)

// event is a row or a stored event. All its fields have few values, so that rows collide in every way.
type event struct{ contact, day, no, amount int }

func (e event) String() string {
	return fmt.Sprintf("c%d,2026-01-%02d,%d,%d", e.contact, e.day, e.no, e.amount)
}

func (e event) hasKeyOf(other event) bool { return e.contact == other.contact && e.no == other.no }

const firstDayOfRange = 3

func inRange(e event) bool { return e.day >= firstDayOfRange }

// The models return what is stored after a load.

func allNew(stored, rows []event) []event { return slices.Concat(stored, rows) }

func overlap(stored, rows []event) []event {
	rows = slices.Clone(rows)
	for _, e := range stored {
		if i := slices.Index(rows, e); i >= 0 {
			rows = slices.Delete(rows, i, i+1)
		}
	}
	return slices.Concat(stored, rows)
}

func firstWins(stored, rows []event) []event {
	for _, row := range rows {
		if !slices.ContainsFunc(stored, row.hasKeyOf) {
			stored = append(stored, row)
		}
	}
	return stored
}

func lastWins(stored, rows []event) []event {
	for _, row := range rows {
		stored = append(slices.DeleteFunc(stored, row.hasKeyOf), row)
	}
	return stored
}

func lastWinsEachDay(stored, rows []event) []event {
	for _, row := range rows {
		stored = append(slices.DeleteFunc(stored, func(e event) bool { return e.hasKeyOf(row) && e.day == row.day }), row)
	}
	return stored
}

func rangeAndOverlap(stored, rows []event) []event {
	return overlap(slices.DeleteFunc(stored, inRange), rows)
}

// rangeByID also moves events into the range and out of it.
func rangeByID(stored, rows []event) []event {
	within := slices.DeleteFunc(slices.Clone(rows), func(e event) bool { return !inRange(e) })
	return firstWins(lastWins(slices.DeleteFunc(stored, inRange), within), rows)
}

func TestDeclaredLoadsAgainstModel(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	n := fixture.Node(t, node.Config{})
	service := api.New(n, api.Config{})
	routes := httpd.New(service, httpd.Config{})
	ask := func(text string) []string {
		answer := httptest.NewRecorder()
		routes.ServeHTTP(answer, httptest.NewRequestWithContext(t.Context(), http.MethodPost, "http://127.0.0.1/v1/query?base=shop&format=csv", strings.NewReader(text)))
		if answer.Code != http.StatusOK {
			t.Fatalf("%s: %s", text, answer.Body)
		}
		return strings.Fields(answer.Body.String())
	}
	ask("CREATE BASE shop WITH (spread = 4)")

	const replaces = "replace_since = '2026-01-03', allow_removal, allow_empty"
	for _, c := range []struct {
		create, options    string
		model              func(stored, rows []event) []event
		inParts, uniqueIDs bool
	}{
		{options: "rows = 'new'", model: allNew},
		{options: "rows = 'overlap'", model: overlap},
		{options: "rows = 'overlap'", model: overlap, inParts: true},
		{options: "key = (no), rows = 'repeat'", model: firstWins},
		{options: "key = (no), rows = 'corrected'", model: lastWins},
		{options: "key = (no), rows = 'corrected'", model: lastWins, inParts: true},
		{create: "WITH (key = (time, no), rows = 'corrected')", options: "triggers", model: lastWinsEachDay},
		{create: "ID no", options: "rows = 'repeat'", model: firstWins},
		{create: "ID no", options: "replace_by_id", model: lastWins},
		{options: replaces + ", rows = 'overlap'", model: rangeAndOverlap},
		{create: "ID no", options: replaces + ", rows = 'repeat'", model: rangeByID, uniqueIDs: true},
	} {
		stmt, err := parse.Statement("COPY buy FROM 'f' WITH (" + c.options + ", accept = 'shared_keys')") // the contacts draw their numbers alike
		if err != nil {
			t.Fatal(err)
		}
		ask("DROP EVENT IF EXISTS buy")
		ask("CREATE EVENT buy (no INT, amount INT) " + c.create)
		var stored []event
		for round := range 12 {
			rows := make([]event, 1+r.IntN(6<<(round/2)))
			for i := range rows {
				rows[i] = event{r.IntN(3), 1 + r.IntN(4), r.IntN(2 + round), r.IntN(3)}
			}
			if c.uniqueIDs {
				rows = firstWins(nil, rows)
			}
			load, size := intake.Copy{Options: stmt.(*ast.CopyFrom).Options}, len(rows)
			if c.inParts {
				load.Parts, size = diff.NewParts(nil), len(rows)/4+1
			}
			counted := len(stored)
			for part := range slices.Chunk(rows, size) {
				body := strings.NewReader("contact,time,no,amount\n" + strings.Join(lines(part), "\n"))
				result, err := service.Local().Ingest(t.Context(), intake.Request{Base: "shop", Target: "buy", Event: true, Body: body, Copy: &load})
				if err != nil {
					t.Fatalf("%s %s: %v", c.create, c.options, err)
				}
				counted += int(result.Events) - int(result.Removed)
			}
			load.Parts.Close()

			stored = c.model(stored, rows)
			got, want := ask("SELECT contact, CAST(time AS DATE) AS day, no, amount FROM buy")[1:], lines(stored)
			slices.Sort(got)
			slices.Sort(want)
			if !slices.Equal(got, want) || counted != len(want) {
				t.Fatalf("%s %s, in parts %v, after %v: the answers count %d events\n got %v\nwant %v", c.create, c.options, c.inParts, rows, counted, got, want)
			}
		}
	}
}

func lines(events []event) (out []string) {
	for _, e := range events {
		out = append(out, e.String())
	}
	return out
}
