package load

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/intake/diff"
)

// sale is a line of an order in the true history of a chain of stores.
type sale struct {
	store                           string
	night, customer, no, sku, cents int
	at                              time.Time
}

// delivery is how the files of a night come.
type delivery struct {
	name      string
	stores    []string
	label     string                    // "constant" or "column" if something names the store
	overlaps  bool                      // an export has the night before too
	cut       func(all []sale) [][]sale // nil for one file
	oneCopy   bool
	neverAsks bool
}

func dealt(all []sale) [][]sale {
	parts := make([][]sale, 3)
	for i, s := range all {
		parts[i%3] = append(parts[i%3], s)
	}
	return parts
}

func paged(all []sale) [][]sale { return slices.Collect(slices.Chunk(all, len(all)/3+1)) }

var deliveries = []delivery{
	{name: "one export", stores: []string{"A"}, overlaps: true, neverAsks: true},
	{name: "one export, dealt, in one COPY", stores: []string{"A"}, overlaps: true, cut: dealt, oneCopy: true, neverAsks: true},
	{name: "two stores with constants", stores: []string{"A", "B"}, label: "constant", overlaps: true, neverAsks: true},
	{name: "two stores with a column", stores: []string{"A", "B"}, label: "column", overlaps: true},
	{name: "two stores", stores: []string{"A", "B"}, overlaps: true},
	{name: "two stores, new rows only", stores: []string{"A", "B"}},
	{name: "dealt, new rows only", stores: []string{"A"}, cut: dealt},
	{name: "paged, new rows only", stores: []string{"A"}, cut: paged},
	{name: "dealt, overlapping", stores: []string{"A"}, overlaps: true, cut: dealt},
	{name: "paged, overlapping", stores: []string{"A"}, overlaps: true, cut: paged},
}

// nightsOfSeveralFiles loads files that share contacts and times without being the same export. After each load the base has the
// sales of all files so far, or the load has asked and changed nothing.
func nightsOfSeveralFiles(t *testing.T, seed uint64) {
	s := newShop(t, "DROP BASE shop", "CREATE BASE shop WITH (spread = 1)")
	for number, d := range deliveries {
		c := &chain{shop: s, delivery: d, r: rand.New(rand.NewPCG(seed, uint64(100+number)))}
		for _, unit := range []time.Duration{time.Second, time.Minute, 24 * time.Hour} {
			for _, mostLines := range []int{1, 6} {
				if !t.Failed() {
					c.run(unit, mostLines)
				}
			}
		}
		t.Logf("asked %d of %d: %s", c.asked, c.loads, d.name)
	}
}

type chain struct {
	*shop
	delivery
	r            *rand.Rand
	columns      []string
	truth        map[sale]bool
	loads, asked int
}

func (c *chain) run(unit time.Duration, mostLines int) {
	c.ask("DROP EVENT IF EXISTS buy")
	c.ask("CREATE EVENT buy (no INT, sku INT, cents INT, store TEXT)")
	if c.label == "constant" {
		c.ask("ALTER EVENT buy WITH (sources = (store))")
	}
	c.truth = map[sale]bool{}
	c.columns = pickOne(c.r, []string{"cents"}, []string{"no", "cents"}, []string{"no", "sku", "cents"})
	if c.label == "column" {
		c.columns = append(c.columns, "store")
	}
	customers, orders := pickOne(c.r, 15, 100, 1000), pickOne(c.r, 12, 60)
	what := fmt.Sprintf("%s, unit %v, up to %d lines, %d customers, %d orders, %v", c.name, unit, mostLines, customers, orders, c.columns)

	// No two sales have the same amount. Two equal rows in files of their own are the one thing that no rule can tell from a repeat.
	amounts := c.r.Perm(10_000)
	history := map[string][]sale{}
	for night := range 3 {
		for number, store := range c.stores {
			day := time.Date(2025, 3, 1+night, 0, 0, 0, 0, time.UTC)
			for order := range orders {
				at := day.Add(time.Duration((float64(order) + c.r.Float64()) / float64(orders) * float64(24*time.Hour)))
				line := sale{store: store, night: night, customer: c.r.IntN(customers), no: 10_000*number + night*orders + order, at: at.Truncate(unit)}
				for range 1 + c.r.IntN(mostLines) {
					line.sku, line.cents, amounts = c.r.IntN(30), amounts[0], amounts[1:]
					history[store] = append(history[store], line)
				}
			}
			export := slices.DeleteFunc(slices.Clone(history[store]), func(s sale) bool { return s.night < night-1 || s.night < night && !c.overlaps })
			files := [][]sale{export}
			if c.cut != nil {
				files = c.cut(export)
			}
			if c.oneCopy {
				c.load(what, files...)
				continue
			}
			for _, file := range files {
				c.load(what, file)
			}
		}
	}
}

func (c *chain) load(what string, files ...[]sale) {
	if c.t.Failed() {
		return
	}
	var names []string
	for i, file := range files {
		text := "contact,time," + strings.Join(c.columns, ",")
		for _, s := range file {
			text += fmt.Sprintf("\n%d,%s", s.customer, s.at.Format(time.DateTime))
			for _, column := range c.columns {
				text += fmt.Sprint(",", map[string]any{"no": s.no, "sku": s.sku, "cents": s.cents, "store": s.store}[column])
			}
		}
		names = append(names, "'"+c.file(fmt.Sprintf("part-%d.csv", i), text)+"'")
	}
	statement := "COPY buy FROM " + strings.Join(names, ", ")
	if c.label == "constant" {
		statement += " (*, store = '" + files[0][0].store + "')"
	}

	c.loads++
	report, err := c.copy(c.t.Context(), statement)
	if errors.Is(err, diff.ErrUnclear) && !c.neverAsks {
		c.asked++
		c.check(what, err)
		report, err = c.copy(c.t.Context(), statement+" WITH (rows = 'overlap', accept = 'similar_events')")
	}
	if err != nil {
		c.t.Fatalf("%s: %v", what, err)
	}
	before := len(c.truth)
	for _, s := range slices.Concat(files...) {
		c.truth[s] = true
	}
	if got, want := report.Rows(), int64(len(c.truth)-before); got != want {
		c.t.Errorf("%s: %d rows are reported, want %d", what, got, want)
	}
	c.check(what, report)
}

func (c *chain) check(what string, answer any) {
	var want []string
	for _, s := range slices.SortedFunc(maps.Keys(c.truth), func(a, b sale) int { return a.cents - b.cents }) {
		want = append(want, fmt.Sprintf("%d,%d,%d", s.cents, s.customer, s.at.Unix()))
	}
	if got := strings.Fields(c.ask("SELECT cents, contact, CAST(epoch(time) AS INT) FROM buy ORDER BY 1")); !slices.Equal(got, want) {
		c.t.Errorf("%s: the base has %d events, and not the %d of the files, after\n%v", what, len(got), len(want), answer)
	}
}
