package report

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/marketing/campaign"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// maxCurrencies bounds the sums of a statement, which has one for each. ISO 4217 has fewer.
const maxCurrencies = 200

// Money has an amount for each currency. The key is empty for purchases that name none.
type Money map[string]*big.Rat

// add adds a multiple of other amounts.
func (m Money) add(other Money, factor *big.Rat) {
	for currency, amount := range other {
		if m[currency] == nil {
			m[currency] = new(big.Rat)
		}
		m[currency].Add(m[currency], new(big.Rat).Mul(amount, factor))
	}
}

var one = big.NewRat(1, 1)

// till is the purchases of one event type in one currency. Only their amounts are added by a statement.
type till struct {
	sale     int    // an index of reporter.sales
	currency string // empty where the events name none
}

// findTills lists the currencies of each type's purchases.
func (r *reporter) findTills(ctx context.Context, mailings []*mailing) error {
	since := r.since
	for _, m := range mailings {
		if m.plan != nil && m.plan.hasHeldOut { // its lift is that of the whole plan, even if that began before the period
			since = min(since, m.began)
		}
	}
	for i, e := range r.sales() {
		if currencyOf(e) == noText {
			r.tills = append(r.tills, till{sale: i})
			continue
		}
		// A purchase can count for a mail that was recorded up to a second after it.
		recent := e.Where(e.Amount("this_event")+" IS NOT NULL", notBefore("time", since-second))
		found, err := r.Rows(ctx, fmt.Sprintf("SELECT %s AS currency, count(*) %s GROUP BY 1 ORDER BY 1 LIMIT %d", currencyOf(e), from(recent), maxCurrencies+1))
		if err != nil {
			return err
		}
		if len(found) > maxCurrencies {
			return diag.New(diag.Limit, diag.Span{}, "the events of %s name more than %d currencies", phrase.Name(e.Type.Name), maxCurrencies).
				WithHint("correct the property whose name has currency, or rename it if it holds something else")
		}
		for _, row := range found {
			r.tills = append(r.tills, till{i, strings.Clone(row[0].S)})
		}
	}
	return nil
}

// holds returns the condition that a currency, as currencyOf gives it, is the till's.
func (t till) holds(currency string) string {
	if t.currency == "" {
		return currency + " IS NULL"
	}
	return currency + " = " + campaign.Text(t.currency)
}

// currencyOf returns the expression for the currency of a purchase. Without a property of a usual name, all that speak of a currency count
// together, so that no amounts are added which differ in any of them.
func currencyOf(e campaign.Events) string {
	byName := map[string]string{}
	var all []string
	for _, p := range e.Type.Props {
		name := strings.NewReplacer("_", "", "-", "", " ", "").Replace(strings.ToLower(p.Name))
		if p.Type.Kind == schema.KindText && strings.Contains(name, "currency") {
			code := "upper(regexp_replace(this_event." + campaign.Name(p.Name) + ", '" + bind.OuterWhiteSpace + "', '', 'g'))"
			byName[name] = cmp.Or(byName[name], code)
			all = append(all, code)
		}
	}
	switch usual := cmp.Or(byName["currency"], byName["currencycode"]); {
	case usual != "":
		return "nullif(" + usual + ", '')"
	case len(all) == 1:
		return "nullif(" + all[0] + ", '')"
	case all == nil:
		return noText
	}
	return "nullif(trim(concat(" + strings.Join(all, ", ' ', ") + ")), '')"
}

// addUp returns the money of a sum for each till. All money of a report passes here, so that no currency goes unnoticed.
func (r *reporter) addUp(sums []schema.Value) Money {
	money, sales := Money{}, r.sales()
	for i, t := range r.tills {
		if sums[i].Null() {
			continue
		}
		currencies := []string{t.currency}
		if t.currency == "" { // COPY remembers the signs of a column's prices, but not which row had which
			currencies = sales[t.sale].AmountBy.Form.CurrencyNames()
		}
		for _, currency := range currencies {
			r.currencies[currency] = true
		}
		key := ""
		if len(currencies) == 1 {
			key = currencies[0]
		}
		if len(currencies) <= 1 {
			money.add(Money{key: numberOf(sums[i])}, one)
		}
	}
	return money
}

// totalMoney gives the rows their plain revenues, unless the report has counted several currencies. Even rows that have one each could
// then be neither added nor compared.
func (r *reporter) totalMoney(rows []*Row) {
	delete(r.currencies, "")
	if found := slices.Sorted(maps.Keys(r.currencies)); len(found) > 1 {
		r.warn("purchases are in several currencies, such as " + phrase.Text(found[0]) + " and " + phrase.Text(found[1]) +
			", so revenue has no total; see revenue_by_currency, or let amount_by name a property that has them in one currency")
		return
	}
	for _, row := range rows {
		for _, revenue := range []*Revenue{&row.Revenue, &row.AddedRevenue, &row.AllRevenue} {
			if revenue.ByCurrency == nil {
				continue
			}
			revenue.Total = new(big.Rat)
			for _, amount := range revenue.ByCurrency {
				revenue.Total.Add(revenue.Total, amount)
			}
		}
	}
}
