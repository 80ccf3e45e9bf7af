package plan

import (
	"slices"

	"github.com/musterdb/muster/storage/schema"
)

// OrderBySortKeys replaces each quotient in Order by two hidden items, since the shards order rows by their cells, and the cell of a
// quotient is rounded. withTail is false while some node does not know NamedSortTail. The former slices of Items and Order are not changed.
func (q *Query) OrderBySortKeys(withTail bool) {
	var order []Order
	items := slices.Clone(q.Items)
	for _, key := range q.Order {
		high, low := items[key.Item], items[key.Item]
		if !high.X.Type().IsFraction() {
			order = append(order, key)
			continue
		}
		high.X = NamedSortKeyHigh.Call(Of(schema.KindFloat), high.X)
		if withTail {
			low.X = NamedSortTail.Call(Of(schema.KindText), low.X)
		} else {
			low.X = NamedSortKeyLow.Call(Of(schema.KindFloat), low.X)
		}
		if key.Item < q.Visible {
			key.Item = len(items)
			items = append(items, high)
		} else {
			items[key.Item] = high
		}
		order = append(order, key, Order{Item: len(items), Desc: key.Desc})
		items = append(items, low)
	}
	q.Items, q.Order = items, order
}
