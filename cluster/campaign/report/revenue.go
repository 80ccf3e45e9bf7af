package report

import (
	"context"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/campaign"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// sales returns the purchases that have amounts.
func (r *reporter) sales() []campaign.Events {
	return slices.DeleteFunc(r.roles.With(schema.RoleBought), func(e campaign.Events) bool { return e.AmountBy.Name == "" })
}

// revenue adds up the purchases that meet a condition, or returns nil if none has an amount. All money of a report is added here, so
// that no currency goes unnoticed.
func (r *reporter) revenue(ctx context.Context, condition string) (*big.Rat, error) {
	if len(r.sales()) == 0 {
		return nil, nil
	}
	revenue := new(big.Rat)
	for _, e := range r.sales() {
		amount := e.Amount("this_event")
		counted := e.Where("time <= now()", amount+" IS NOT NULL", condition)
		found, err := r.Row(ctx, fmt.Sprintf("SELECT sum(%s) AS revenue, min(%s) AS one, max(%[2]s) AS another %s", amount, currencyOf(e), from(counted)))
		if err != nil {
			return nil, err
		}
		revenue.Add(revenue, numberOf(found[0]))
		currencies := []string{found[1].S, found[2].S}
		if found[1].Null() && !found[0].Null() { // COPY remembers the signs of prices
			currencies = e.AmountBy.Form.CurrencyNames()
		}
		for _, currency := range currencies {
			r.currencies[currency] = true
		}
	}
	return revenue, nil
}

// revenueIn is revenue over the contacts of some disjoint conditions.
func (r *reporter) revenueIn(ctx context.Context, scopes []string, condition string) (*big.Rat, error) {
	total := new(big.Rat)
	for _, scope := range scopes {
		some, err := r.revenue(ctx, campaign.AllOf(condition, scope))
		if some == nil {
			return nil, err
		}
		total.Add(total, some)
	}
	return total, nil
}

func currencyOf(e campaign.Events) string {
	for _, name := range []string{"currency", "currency_code"} {
		for _, p := range e.Type.Props {
			if strings.EqualFold(p.Name, name) && p.Type.Kind == schema.KindText {
				return "nullif(upper(trim(this_event." + campaign.Name(p.Name) + ")), '')"
			}
		}
	}
	return "CAST(NULL AS TEXT)"
}

func (r *reporter) warnOfCurrencies() {
	delete(r.currencies, "")
	if found := slices.Sorted(maps.Keys(r.currencies)); len(found) > 1 {
		r.warn("purchases are in several currencies, such as " + phrase.Text(found[0]) + " and " + phrase.Text(found[1]) +
			", and revenue adds their amounts as they are; amount_by can name a property that has them in one currency")
	}
}
