package tabular

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/storage/schema"
)

// A price is stored as a number without its currency. So a load asks before one field gets prices in several.

// currencyCodes are the codes of the signs that mostly stand for one currency. They only keep a load from calling € and
// EUR two currencies.
var currencyCodes = map[string]string{
	"$": "USD", "US$": "USD", "€": "EUR", "£": "GBP", "¥": "JPY", "₹": "INR", "₩": "KRW", "₽": "RUB", "руб.": "RUB", "₺": "TRY", "₴": "UAH",
	"₪": "ILS", "zł": "PLN", "Kč": "CZK", "Ft": "HUF", "lei": "RON", "лв": "BGN", "Fr.": "CHF", "R$": "BRL", "A$": "AUD", "C$": "CAD",
	"RM": "MYR", "S/": "PEN", "kr.": "kr",
}

func sameCurrency(a, b string) bool {
	return a == b || cmp.Or(currencyCodes[a], a) == cmp.Or(currencyCodes[b], b)
}

// currencies are the different currencies of a column, each as it is first written and with that line.
type currencies []exampleCell

func (c currencies) has(currency string) bool {
	return slices.ContainsFunc(c, func(seen exampleCell) bool { return sameCurrency(seen.text, currency) })
}

// add observes the unit of a number, which may be none or a percent sign.
func (c *currencies) add(unit string, line int64) {
	if unit != "" && unit != "%" && len(*c) < schema.MaxCurrencies && !c.has(unit) {
		*c = append(*c, exampleCell{line, strings.Clone(unit)})
	}
}

// lines returns the currencies as schema.Form has them.
func (c currencies) lines() string {
	var text strings.Builder
	for _, currency := range c {
		text.WriteString(currency.text + "\n")
	}
	return text.String()
}

// knownCurrencies returns those of earlier loads.
func (e *Evidence) knownCurrencies() (known currencies) {
	for _, currency := range e.use.Known.CurrencyNames() {
		known.add(currency, 0)
	}
	return known
}

// decideCurrencies asks about a column of prices that has several currencies, or another than earlier rows had. Once that is accepted,
// the report only mentions it.
func (f *Finding) decideCurrencies() {
	e := f.evidence
	own := e.numbers.currencies
	if len(own) == 0 || !e.use.stored {
		return
	}
	known := e.knownCurrencies()
	earlier := slices.DeleteFunc(slices.Clone(known), func(c exampleCell) bool { return own.has(c.text) })
	if len(own)+len(earlier) < 2 {
		return
	}
	beside := ""
	if len(earlier) > 0 {
		beside = " beside earlier ones in " + earlier.String()
	}
	accepted := f.answer(optionCurrencies, e.form.declared.currencies) == currenciesAreMixed
	if accepted || e.use.AnyCurrency {
		if e.form.declared.currencies == "" {
			f.currencies = fmt.Sprintf("column %s: prices in %s were loaded as plain numbers%s, so a sum mixes the currencies", f.Name, own, beside)
		}
		return
	}
	at := e.numbers.priced
	if len(known) == 1 {
		f.Form.numbers.currency = known[0].text
	}
	if len(own) > 1 && (len(known) != 1 || known.has(own[0].text)) {
		at = e.numbers.otherPriced
	}
	f.Form.numbers.currencies = e.doubt(QuestionCurrencies, asNumber, at, fmt.Sprintf("would lose its currency, and the column has prices in %s%s", own, beside),
		Answer{Name: currenciesAreMixed, Meaning: "the amounts are stored without their currencies, which a sum then mixes", Option: optionCurrencies, Value: currenciesAreMixed},
		textAnswer)
	f.ask(f.Form.numbers.currencies)
}

// String lists the currencies, each with its line if it has one.
func (c currencies) String() string {
	var text strings.Builder
	for i, currency := range c {
		switch {
		case i == 0:
		case i == len(c)-1:
			text.WriteString(" and ")
		default:
			text.WriteString(", ")
		}
		text.WriteString(currency.text)
		if currency.line > 0 {
			fmt.Fprintf(&text, " (line %d)", currency.line)
		}
	}
	return text.String()
}
