package report

import (
	"context"
	"fmt"
	"math/big"
	"slices"

	"github.com/musterdb/muster/cluster/marketing/campaign"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/storage/schema"
)

// Revenue is an amount of a report. Both fields are nil if no event has an amount.
type Revenue struct {
	ByCurrency Money
	Total      *big.Rat // nil if the report has counted several currencies
}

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

// salesTotals returns the sums that addUp takes, each after a comma. They cover the rows of purchasesWhere that have an alias and
// meet a condition.
func (r *reporter) salesTotals(alias, condition string) (totals string) {
	for i, t := range r.tills {
		totals += fmt.Sprintf(", sum(%s.sale%d) FILTER (WHERE %s) AS revenue%d", alias, t.sale, campaign.AllOf(t.holds(alias+".sale_currency"), condition), i)
	}
	return totals
}

// withAmounts returns the name of a row for each purchase and each mailing that has claimed it, however many of its mails have.
func (c *crediting) withAmounts(claims string) string {
	c.define("claimed_purchases", "SELECT p.*, x.mailing, x.role_number FROM (SELECT DISTINCT contact, time, mailing, role_number FROM %s) AS x "+
		"JOIN (%s) AS p ON p.contact = x.contact AND p.time = x.time", claims, c.purchasesWhere(c.reach.holds("time")))
	return "claimed_purchases"
}

// revenueOfPeriod adds up all its purchases, or returns nil if none has an amount.
func (r *reporter) revenueOfPeriod(ctx context.Context) (Money, error) {
	if len(r.sales()) == 0 {
		return nil, nil
	}
	sums := make([]schema.Value, len(r.tills))
	for sale, e := range r.sales() {
		found, err := r.Rows(ctx, fmt.Sprintf("SELECT %s AS currency, sum(%s) %s GROUP BY 1", currencyOf(e), e.Amount("this_event"), from(e.Where(r.period))))
		if err != nil {
			return nil, err
		}
		for _, row := range found {
			if i := slices.Index(r.tills, till{sale, row[0].S}); i >= 0 {
				sums[i] = row[1]
			}
		}
	}
	return r.addUp(sums), nil
}

// numberOf returns 0 for null.
func numberOf(v schema.Value) *big.Rat {
	if n, ok := new(big.Rat).SetString(bind.ValueText(v)); ok {
		return n
	}
	return new(big.Rat)
}
