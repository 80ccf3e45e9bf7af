package preset

import (
	"math/big"
	"strings"

	"github.com/musterdb/muster/query/pattern"
)

// plainNumber has no exponent, with which a few bytes could stand for millions of digits.
var plainNumber = pattern.Lazy(`^-?\d{1,20}(\.\d{1,20})?$`)

// number returns the exact value of an amount or a quantity, or nil.
func (v value) number() *big.Rat {
	if !plainNumber().MatchString(v.text()) {
		return nil
	}
	n, _ := new(big.Rat).SetString(v.text())
	return n
}

// orderMoney adds up the refunds of one order in the shop's currency. Shopify gives totals in that, and transactions in the buyer's.
type orderMoney struct {
	order    value
	refunded big.Rat // not rounded
	// removed has the quantities that were taken out of the order without a payment back, by the id of their line.
	removed map[string]*big.Rat
}

// rounded returns an amount with as many decimals as the order's total has, and at least two.
func (o *orderMoney) rounded(amount *big.Rat) value {
	const minDecimals, maxDecimals = 2, 6
	_, decimals, _ := strings.Cut(o.order.at("total_price").text(), ".")
	return value{amount.FloatString(min(max(len(decimals), minDecimals), maxDecimals))}
}

// refund adds a transaction, and returns its amount. That stays in its own currency only if the order gives no rate for it.
func (o *orderMoney) refund(transaction value) (amount value, currency string) {
	amount = transaction.at("amount")
	currency = firstText(transaction.at("currency"), o.order.at("presentment_currency"), o.order.at("currency"))
	rate := o.rateOf(currency)
	if rate == nil || amount.number() == nil {
		return amount, currency
	}
	// The sums are rounded, so that the parts of a whole refund add up to the total.
	before := o.rounded(&o.refunded).number()
	o.refunded.Add(&o.refunded, rate.Mul(rate, amount.number()))
	after := o.rounded(&o.refunded).number()
	ofShop := o.order.at("currency").text()
	if currency == ofShop || before == nil || after == nil {
		return amount, currency
	}
	return o.rounded(after.Sub(after, before)), ofShop
}

// rateOf returns what one unit of a currency was worth to the shop in this order, or nil.
func (o *orderMoney) rateOf(currency string) *big.Rat {
	if currency == o.order.at("currency").text() {
		return big.NewRat(1, 1)
	}
	totals := o.order.at("total_price_set")
	ofShop := totals.at("shop_money", "amount").number()
	ofBuyer := totals.at("presentment_money", "amount").number()
	if totals.at("presentment_money", "currency_code").text() != currency || ofShop == nil || ofBuyer == nil || ofBuyer.Sign() == 0 {
		return nil
	}
	return ofShop.Quo(ofShop, ofBuyer)
}

// remove notes the lines of a refund that pays nothing back. That is how Shopify reports an edit that takes items out.
func (o *orderMoney) remove(refund value) {
	for _, line := range refund.at("refund_line_items").items() {
		id, quantity := line.at("line_item_id").text(), line.at("quantity").number()
		if quantity == nil {
			continue
		}
		if earlier := o.removed[id]; earlier != nil {
			quantity.Add(quantity, earlier)
		}
		o.removed[id] = quantity
	}
}

// quantity returns that of a line without what was removed.
func (o *orderMoney) quantity(item value) value {
	ordered, removed := item.at("quantity").number(), o.removed[item.at("id").text()]
	if ordered == nil || removed == nil {
		return item.at("quantity")
	}
	return value{ordered.Sub(ordered, removed).FloatString(0)}
}

// total returns what the buyer owed before refunds. total_price still includes removed items, and current_total_price lacks the
// refunded ones too.
func (o *orderMoney) total() value {
	total := o.order.at("total_price")
	owed := o.order.at("current_total_price").number()
	if len(o.removed) == 0 || owed == nil || total.number() == nil {
		return total
	}
	owed.Add(owed, &o.refunded)
	if owed.Cmp(total.number()) >= 0 {
		return total
	}
	return o.rounded(owed)
}
