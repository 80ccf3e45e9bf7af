package tracking

import (
	"strings"

	"github.com/musterdb/muster/cluster/intake/source"
)

// Segment's specification says of many fields what they hold, so their first values need not decide their types: a product's id
// that happens to be 17 is a text, and a price that is sent as "19.90" is a number.

// propertyHint returns what the specification says of a property of an event, or of an element.
func propertyHint(name string) source.Hint {
	switch name {
	case "cart_id", "checkout_id", "coupon_id", "list_id", "order_id", "product_id", "promotion_id", "review_id", "wishlist_id",
		"sku", "variant", "coupon":
		return source.HoldsText
	case "discount", "price", "quantity", "revenue", "shipping", "subtotal", "tax", "total":
		return source.HoldsNumber
	}
	return 0
}

// contextHint returns what the specification says of a value of the context. Its texts are never times, and its few numbers,
// such as the width of a screen, have names of their own.
func contextHint(c *source.Cell) source.Hint {
	switch c.Name {
	case "campaign_content", "campaign_medium", "campaign_name", "campaign_source", "campaign_term", "device_type", "locale", "page_path":
		return source.HoldsText | source.FixedName
	}
	last := c.Name[strings.LastIndexByte(c.Name, '_')+1:]
	if c.Kind == source.CellText || strings.HasPrefix(c.Name, "campaign_") || last == "id" || last == "name" || last == "version" || last == "build" {
		return source.HoldsText
	}
	return 0
}

// isInherited says whether the events of an array's elements get this property of their parent event. Amounts such as total are not
// inherited, since a sum over the elements would count them several times.
func isInherited(name string) bool {
	switch name {
	case "order_id", "cart_id", "checkout_id", "list_id", "wishlist_id", "currency":
		return true
	}
	return false
}
