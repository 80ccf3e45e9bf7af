package shop

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"github.com/apache/arrow/go/v17/arrow/array"
)

// Now draws what a few contacts of a shop are doing at an instant: visits, some with a cart, some with a
// purchase and its lines. Tables without rows are left out. r is the caller's; turn tells the orders of one call from those
// of another.
func (c Config) Now(r *rand.Rand, at time.Time, contacts, turn int) []Table {
	h := &history{clock: at.Add(time.Hour)}
	people := make([]*contact, contacts)
	for k := range people {
		people[k] = &contact{id: idOf(r.IntN(max(c.Contacts, 1))), land: &lands[0], favourite: uint8(r.IntN(len(shelves)))}
		h.visit(r, people[k], int32(k), at)
	}
	for i := range h.carts {
		h.carts[i].at = at.Unix()
	}
	m, series := &marketing{}, "n"+strconv.Itoa(turn)
	for i := range h.purchases {
		h.purchases[i].at = at.Unix()
		m.order(r, h.purchases[i])
	}
	var out []Table
	for _, t := range []Table{visits(people, h.visits), carts(people, h.carts), purchases(people, h.purchases, series), orderLines(people, m.lines, series)} {
		if t.Rows.NumRows() > 0 {
			out = append(out, t)
		} else {
			t.Rows.Release()
		}
	}
	return out
}

// Bookkeeping returns the statements that add the purchases among some tables of Now to their contacts' orders, ltv and loyalty.
// They are to run once, when the tables are stored.
func Bookkeeping(tables []Table) (statements []string) {
	for _, t := range tables {
		if t.Name != "purchase" {
			continue
		}
		bought := "purchase[order_id IN (" + t.quoted("order_id") + ")]"
		orders := "orders + count(" + bought + ")"
		statements = append(statements, fmt.Sprintf("UPDATE contacts SET orders = %[1]s, ltv = ltv + sum(%[2]s.amount), "+
			"loyalty = CASE WHEN %[1]s >= %[3]d THEN 'gold' WHEN %[1]s >= %[4]d THEN 'silver' ELSE 'bronze' END WHERE id IN (%[5]s)",
			orders, bought, goldOrders, silverOrders, t.quoted("contact")))
	}
	return statements
}

// quoted returns the ids in a column as a list for a statement. The shop's ids have no quotes in them.
func (t Table) quoted(column string) string {
	ids := t.Rows.Column(t.Rows.Schema().FieldIndices(column)[0]).(*array.String)
	texts := make([]string, ids.Len())
	for i := range texts {
		texts[i] = "'" + ids.Value(i) + "'"
	}
	return strings.Join(texts, ", ")
}
