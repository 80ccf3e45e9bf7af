package plan

import (
	"slices"

	"github.com/musterdb/muster/storage/schema"
)

// RefineOrder keeps quotients that print alike from tying, since the shards order rows by their cells. Each quotient in Order is
// followed by a hidden FLOAT of it. The former slices of Items and Order are not changed.
func (q *Query) RefineOrder() {
	var order []Order
	items := slices.Clip(q.Items)
	for _, key := range q.Order {
		order = append(order, key)
		if item := items[key.Item]; item.X.Type().IsFraction() {
			order = append(order, Order{Item: len(items), Desc: key.Desc})
			item.X = &Cast{X: item.X, T: Of(schema.KindFloat)}
			items = append(items, item)
		}
	}
	q.Items, q.Order = items, order
}
