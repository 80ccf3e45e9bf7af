package report

import (
	"context"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/campaign"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// sales returns the purchases that have amounts.
func (r *reporter) sales() []campaign.Events {
	return slices.DeleteFunc(r.roles.With(schema.RoleBought), func(e campaign.Events) bool { return e.AmountBy.Name == "" })
}

// purchasesWhere returns the query for the purchases that meet a condition. Each type of sales has its own column of amounts, which is
// null for the others, so that no amount is converted before it is added.
func (r *reporter) purchasesWhere(condition string) string {
	var scans []string
	for _, e := range r.roles.With(schema.RoleBought) {
		columns := "contact, time, " + currencyOf(e) + " AS sale_currency"
		for i, sale := range r.sales() {
			amount := "NULL"
			if sale.Type == e.Type {
				amount = e.Amount("this_event")
			}
			columns += fmt.Sprintf(", %s AS sale%d", amount, i)
		}
		scans = append(scans, "SELECT "+columns+" "+from(e.Where(condition)))
	}
	return unionOf(scans)
}

// salesTotals returns the aggregates that addUp takes, each after a comma. They cover the rows of purchasesWhere that have an alias and
// meet a condition.
func (r *reporter) salesTotals(alias, condition string) (totals string) {
	for i := range r.sales() {
		amount := fmt.Sprintf("%s.sale%d", alias, i)
		counted := " FILTER (WHERE " + campaign.AllOf(amount+" IS NOT NULL", condition) + ")"
		totals += fmt.Sprintf(", sum(%s)%s AS revenue%d, min(%s.sale_currency)%[2]s AS one%[3]d, max(%[4]s.sale_currency)%[2]s AS another%[3]d", amount, counted, i, alias)
	}
	return totals
}

// addUp returns the revenue of the values of salesTotals. All money of a report is added here, so that no currency goes unnoticed.
func (r *reporter) addUp(totals []schema.Value) *big.Rat {
	revenue := new(big.Rat)
	for i, e := range r.sales() {
		sum, one, another := totals[3*i], totals[3*i+1], totals[3*i+2]
		revenue.Add(revenue, numberOf(sum))
		currencies := []string{one.S, another.S}
		if one.Null() && !sum.Null() { // COPY remembers the signs of prices
			currencies = e.AmountBy.Form.CurrencyNames()
		}
		for _, currency := range currencies {
			r.currencies[strings.Clone(currency)] = true
		}
	}
	return revenue
}

// withAmounts returns the name of a row for each purchase and each mailing that has claimed it, however many of its mails have.
func (c *crediting) withAmounts(claims string) string {
	c.define("claimed_purchases", "SELECT p.*, x.mailing, x.role_number FROM (SELECT DISTINCT contact, time, mailing, role_number FROM %s) AS x "+
		"JOIN (%s) AS p ON p.contact = x.contact AND p.time = x.time", claims, c.purchasesWhere(c.reach.holds("time")))
	return "claimed_purchases"
}

// revenueOfPeriod adds up all its purchases, or returns nil if none has an amount.
func (r *reporter) revenueOfPeriod(ctx context.Context) (*big.Rat, error) {
	if len(r.sales()) == 0 {
		return nil, nil
	}
	var totals []schema.Value
	for _, e := range r.sales() {
		amount := e.Amount("this_event")
		found, err := r.Row(ctx, fmt.Sprintf("SELECT sum(%s) AS revenue, min(%s) AS one, max(%[2]s) AS another %s", amount, currencyOf(e), from(e.Where(amount+" IS NOT NULL", r.period))))
		if err != nil {
			return nil, err
		}
		totals = append(totals, found...)
	}
	return r.addUp(totals), nil
}

// numberOf returns 0 for null.
func numberOf(v schema.Value) *big.Rat {
	if n, ok := new(big.Rat).SetString(bind.ValueText(v)); ok {
		return n
	}
	return new(big.Rat)
}

func currencyOf(e campaign.Events) string {
	for _, name := range []string{"currency", "currency_code"} {
		for _, p := range e.Type.Props {
			if strings.EqualFold(p.Name, name) && p.Type.Kind == schema.KindText {
				return "nullif(upper(trim(this_event." + campaign.Name(p.Name) + ")), '')"
			}
		}
	}
	return noText
}

func (r *reporter) warnOfCurrencies() {
	delete(r.currencies, "")
	if found := slices.Sorted(maps.Keys(r.currencies)); len(found) > 1 {
		r.warn("purchases are in several currencies, such as " + phrase.Text(found[0]) + " and " + phrase.Text(found[1]) +
			", and revenue adds their amounts as they are; amount_by can name a property that has them in one currency")
	}
}
