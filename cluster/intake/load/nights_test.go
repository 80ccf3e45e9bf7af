package load

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/musterdb/muster/storage/testseed"
)

// order is an event of a shop's true history.
type order struct {
	no, customer, amount int
	at                   time.Time
}

// nightly is a shop that exports its history night after night, in another way each time.
type nightly struct {
	*shop
	r     *rand.Rand
	hasID bool
	unit  time.Duration // of the times: with days, many rows are equal
	truth []order
	next  int // the number of the next order
	today time.Time

	// What has changed since the last export, which the next one must cover.
	changedSince time.Time
	corrected    bool // an amount, or with an ID a time
	cancelled    bool // an order is gone
}

// TestNights loads the exports of a shop, and holds the base against the shop's own history after each night. A live segment
// shows that no correction is seen half done: nobody leaves it who has orders.
func TestNights(t *testing.T) {
	t.Parallel()
	seed := testseed.Draw(t)
	nights := 25
	if testing.Short() {
		nights = testseed.Rounds(8)
	}
	for kind, create := range []string{"CREATE EVENT buy (amount INT)", "CREATE EVENT buy (amount INT)", "CREATE EVENT buy (no INT, amount INT) ID no"} {
		t.Run(fmt.Sprint(kind), func(t *testing.T) {
			t.Parallel()
			n := &nightly{
				shop: newShop(t, "DROP BASE shop", "CREATE BASE shop WITH (spread = 4)", create, "CREATE LIVE SEGMENT regulars AS count(buy) = 1 AND id = '0'",
					"ALTER EVENT buy ADD (line INT, exported INT)", "ALTER EVENT buy WITH (batch_labels = (line, exported))"),
				r: rand.New(rand.NewPCG(seed, uint64(kind))), hasID: kind == 2, unit: time.Second, today: time.Date(2025, 1, 13, 0, 0, 0, 0, time.UTC),
			}
			if kind == 1 {
				n.unit = 24 * time.Hour
			}
			for night := 0; night < nights && !t.Failed(); night++ {
				n.day(night)
				n.load(night)
				n.check(night)
			}
		})
	}
	t.Run("sources", func(t *testing.T) {
		t.Parallel()
		nightsOfSeveralFiles(t, seed)
	})
}

// day lets customers order, and the shop and the base's users change the past.
func (n *nightly) day(night int) {
	n.changedSince, n.corrected, n.cancelled = n.today.Add(-24*time.Hour), false, false
	for range 20 + n.r.IntN(40) { // some of yesterday's come late
		at := n.today.Add(time.Duration(n.r.Int64N(int64(27*time.Hour))) - 3*time.Hour).Truncate(n.unit)
		n.next++
		n.truth = append(n.truth, order{no: n.next, customer: 1 + n.r.IntN(12), amount: n.r.IntN(4), at: at})
	}
	if night == 0 { // customer 0 has this one order for ever, though its amount changes
		n.truth[0].customer = 0
	}
	n.today = n.today.Add(24 * time.Hour)
	if night == 0 {
		return
	}

	touch := func(at time.Time) {
		n.changedSince = slices.MinFunc([]time.Time{n.changedSince, at}, time.Time.Compare)
	}
	switch n.r.IntN(6) {
	case 0:
		for _, i := range []int{0, n.r.IntN(len(n.truth)), n.r.IntN(len(n.truth))} {
			o := &n.truth[i]
			touch(o.at)
			o.amount += 10
			if n.r.IntN(2) == 0 && (n.hasID || i > 0) {
				o.at = o.at.Add(-n.unit)
				touch(o.at)
			}
		}
		n.corrected = true
	case 1:
		i := 1 + n.r.IntN(len(n.truth)-1)
		touch(n.truth[i].at)
		n.truth, n.cancelled = slices.Delete(n.truth, i, i+1), true
	case 2:
		if night < 4 { // it would leave too few events to show an overlap
			return
		}
		from := n.truth[n.r.IntN(len(n.truth))].at
		touch(from)
		n.ask(fmt.Sprintf("DELETE FROM buy WHERE contact != '0' AND time >= '%s' AND time < '%s'", from.Format(time.RFC3339), from.Add(30*time.Hour).Format(time.RFC3339)))
	}
}

// load exports a window that has all changes, and loads it.
func (n *nightly) load(night int) {
	since := n.changedSince.Add(-time.Duration(1+n.r.IntN(3)) * 24 * time.Hour).Truncate(24 * time.Hour)
	if n.r.IntN(4) == 0 {
		since = time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC)
	}
	option := "triggers"
	switch {
	case n.hasID && n.corrected:
		option = "replace_by_id"
	case n.corrected, n.cancelled, n.r.IntN(8) == 0:
		option = "replace_since = '" + since.Format(time.DateOnly) + "'"
	}
	name, text := n.export(since, night)
	statement := "COPY buy FROM '@/" + name + "' WITH (" + option + ")"
	n.file(name, text)
	n.t.Logf("night %d: %s", night, statement)

	before := n.stored()
	n.says(strings.TrimSuffix(statement, ")")+", dry_run)", "Nothing was written")
	if n.stored() != before {
		n.t.Errorf("night %d: the dry run has changed the base", night)
	}
	if n.r.IntN(3) == 0 {
		n.killAfter(statement, 1+n.r.Int32N(4))
	}
	if n.r.IntN(4) == 0 && !strings.HasSuffix(name, ".gz") {
		n.upload(statement, text)
	} else {
		n.says(statement)
	}
}

// killAfter runs a COPY of which only so many requests with blocks arrive, and nothing after the last of them.
func (n *nightly) killAfter(statement string, requests int32) {
	var sent atomic.Int32
	n.intercept(func(w http.ResponseWriter, r *http.Request, handler http.Handler) {
		number := sent.Load() + 1
		if r.URL.Query().Has("load") {
			number = sent.Add(1)
		}
		switch {
		case number > requests:
			http.Error(w, "gone", http.StatusBadGateway)
		case number == requests && r.URL.Query().Has("load"):
			handler.ServeHTTP(httptest.NewRecorder(), r)
			http.Error(w, "gone", http.StatusBadGateway)
		default:
			handler.ServeHTTP(w, r)
		}
	})
	_, _ = n.copy(n.t.Context(), statement)
	n.between.Store(nil)
}

// export writes the orders since some instant, in a random order, format and spelling.
func (n *nightly) export(since time.Time, night int) (name, text string) {
	orders := slices.DeleteFunc(slices.Clone(n.truth), func(o order) bool { return o.at.Before(since) })
	n.r.Shuffle(len(orders), func(i, j int) { orders[i], orders[j] = orders[j], orders[i] })
	slices.SortStableFunc(orders, pickOne(n.r,
		func(a, b order) int { return a.at.Compare(b.at) },
		func(a, b order) int { return b.at.Compare(a.at) },
		func(a, b order) int { return cmp.Compare(a.customer, b.customer) },
		func(order, order) int { return 0 },
	))
	layout := pickOne(n.r, time.DateTime, time.RFC3339, "02-Jan-2006 15:04:05", "02.01.2006 15:04:05", "Jan 2 2006 3:04:05 PM")
	zone := time.UTC
	if layout == time.RFC3339 {
		zone = time.FixedZone("", pickOne(n.r, 0, -5*3600, 19800))
	}
	idFormat, ending := pickOne(n.r, "%d", "%d.0", " %d"), pickOne(n.r, ".csv", ".csv.gz", ".tsv", ".ndjson")
	names := []string{"contact", "time", "amount"}
	if n.hasID {
		names = append(names, "no")
	}
	names = append(names, pickOne(n.r, nil, nil, []string{"line"}, []string{"exported"})...)
	n.r.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })

	separator := cmp.Or(map[string]string{".tsv": "\t", ".csv": ";"}[ending], ",")
	var b strings.Builder
	if ending != ".ndjson" {
		b.WriteString(strings.Join(names, separator) + "\n")
	}
	for line, o := range orders {
		values := map[string]any{
			"contact": fmt.Sprintf(idFormat, o.customer), "time": o.at.In(zone).Format(layout), "amount": o.amount, "no": o.no,
			"line": night*10_000 + line, "exported": night,
		}
		cells := make([]string, len(names))
		for i, name := range names {
			cells[i] = fmt.Sprint(values[name])
			if ending == ".ndjson" {
				cells[i] = fmt.Sprintf("%q:%#v", name, values[name])
			}
		}
		if ending == ".ndjson" {
			b.WriteString("{" + strings.Join(cells, ",") + "}\n")
		} else {
			b.WriteString(strings.Join(cells, separator) + "\n")
		}
	}
	return pickOne(n.r, "orders", fmt.Sprint("orders-", night)) + ending, b.String()
}

func pickOne[T any](r *rand.Rand, of ...T) T { return of[r.IntN(len(of))] }

func (n *nightly) stored() string {
	return n.ask("SELECT contact, CAST(epoch(time) AS INT), amount FROM buy ORDER BY 1, 2, 3")
}

func (n *nightly) check(night int) {
	surplus := map[string]int{}
	for line := range strings.SplitSeq(n.stored(), "\n") {
		surplus[line]++
	}
	for _, o := range n.truth {
		surplus[fmt.Sprintf("%d,%d,%d", o.customer, o.at.Unix(), o.amount)]--
	}
	for event, count := range surplus {
		if count != 0 {
			n.t.Errorf("night %d: the base has the event %s %+d times too often", night, event, count)
		}
	}
	n.is("COUNT LEFT SEGMENT regulars WITHIN 1h", "0")
}
