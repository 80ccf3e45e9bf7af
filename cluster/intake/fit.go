package intake

import (
	"context"
	"errors"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// fitRounds is how often Fit tries: with the types asked for, with TEXT for those that are too narrow, without these.
const fitRounds = 3

// Fit makes a place for the fields of rows that are to go to a target (contacts, an event type, a type of objects or
// a look-up) and answers the base's schema after it: all names that are missing are made in one change, of inferred
// types, their forms are remembered, and inferred types widen, without loss, until they hold the fields. Declared ones stay
// as they are, and those that write.Stays names: what does not fit them is rejected by row.
//
// Types do not tell everything: a number may have more digits than its column's type has room for. Where a value does
// not fit after Fit, Fit with the type TEXT for its field makes room for it.
func (w *Writer) Fit(ctx context.Context, base, target string, fields []write.Field) (*schema.Schema, error) {
	wanted := append([]write.Field(nil), fields...)
	if w.node.Catalog().ClusterVersion() < catalog.VersionOfCurrencies {
		for i := range wanted {
			wanted[i].Form.Currencies = ""
		}
	}
	for round := 1; ; round++ {
		sch, err := w.store.ChangeSchema(ctx, base, func(now *schema.Schema) (*schema.Schema, error) {
			next, err := write.Fit(now, target, wanted)
			if err != nil {
				return nil, err
			}
			if w.node.Catalog().ClusterVersion() < catalog.VersionOfForms {
				return withoutForms(write.Widen(next, target, wanted, w.options(now))), nil
			}
			return write.Widen(write.Remember(next, target, wanted), target, wanted, w.options(now)), nil
		})
		var misfit *node.MisfitError
		if !errors.As(err, &misfit) || round == fitRounds {
			return sch, err
		}
		for _, m := range misfit.Misfits {
			wanted = further(wanted, misfit.Schema, m)
		}
	}
}

func (w *Writer) options(sch *schema.Schema) bind.Options {
	return bind.Options{Clock: w.node.Clock(sch), Tables: w.node.Tables(sch)}
}

// withoutForms lets the changes of types that an edited schema begins remember nothing, as the release before did.
func withoutForms(sch *schema.Schema) *schema.Schema {
	for i := range sch.Conversions {
		if c := &sch.Conversions[i]; c.Pending {
			c.Spells = false
		}
	}
	return sch
}

// further asks for a wider type of a field whose values do not all fit the one that it was to have: TEXT, which holds
// every value. Where that was it, the type stays as it is.
func further(wanted []write.Field, sch *schema.Schema, m change.Misfits) []write.Field {
	for _, c := range sch.Conversions {
		if c.Event != m.Event || c.To != m.To {
			continue
		}
		name, next := nameOf(sch, c), schema.Type{Kind: schema.KindText}
		if c.Type == next || c.Type.Kind == schema.KindSet {
			next = schema.Type{}
		}
		for i := range wanted {
			if wanted[i].Name == name {
				wanted[i].Type = next
			}
		}
	}
	return wanted
}

// nameOf returns the name of what gets another type.
func nameOf(sch *schema.Schema, c schema.Conversion) string {
	if c.Event == 0 {
		a, _ := sch.AttrByID(schema.AttrID(c.From))
		return a.Name
	}
	ev, ok := sch.EventByID(c.Event)
	if !ok {
		return ""
	}
	p, _ := ev.PropByID(schema.PropID(c.From))
	return p.Name
}
