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

// fitRounds is the number of attempts that Fit makes: with the requested types, and without those that the stored values do not fit.
const fitRounds = 3

// Fit evolves the schema so that target can store fields, and returns the new schema. target is contacts, an event type, an object
// type or a look-up. In one change, Fit creates the missing fields as inferred, remembers their formats, and widens inferred types
// without loss. Declared types and those that write.Stays protects are unchanged, so values that do not fit them are rejected per
// row.
func (w *Writer) Fit(ctx context.Context, base, target string, fields []write.Field) (*schema.Schema, error) {
	wanted := append([]write.Field(nil), fields...)
	version := w.node.Catalog().ClusterVersion()
	for i := range wanted {
		if version < catalog.VersionOfSafeDefaults {
			wanted[i].Form = wanted[i].Form.WithoutAnswers()
		}
		if version < catalog.VersionOfSafeDefaults && w.isDeclaredLookup(base, target) {
			wanted[i].Form = schema.Form{}
		}
		if version < catalog.VersionOfSafeDefaults && target == bind.ContactsTable && wanted[i].Name == "created_at" {
			wanted[i].Form = schema.Form{}
		}
	}
	for round := 1; ; round++ {
		sch, err := w.store.ChangeSchema(ctx, base, func(now *schema.Schema) (*schema.Schema, error) {
			next, err := write.Fit(now, target, wanted)
			if err != nil {
				return nil, err
			}
			return write.Widen(write.Remember(next, target, wanted), target, wanted, w.options(now)), nil
		})
		// Only converting the stored values shows whether the new type holds them all.
		var misfit *node.MisfitError
		if !errors.As(err, &misfit) || round == fitRounds {
			return sch, err
		}
		for _, m := range misfit.Misfits {
			wanted = withoutConversion(wanted, misfit.Schema, m)
		}
	}
}

func (w *Writer) isDeclaredLookup(base, target string) bool {
	sch, err := w.store.Schema(base)
	if err != nil { // the change of the schema reports that
		return false
	}
	lookup, isLookup := sch.Table(target, false)
	return isLookup && !lookup.Inferred
}

func (w *Writer) options(sch *schema.Schema) bind.Options {
	return bind.Options{Clock: w.node.Clock(sch), Tables: w.node.Tables(sch)}
}

// withoutConversion lets a field keep its type after its conversion has failed.
func withoutConversion(wanted []write.Field, sch *schema.Schema, m change.Misfits) []write.Field {
	for _, c := range sch.Conversions {
		if c.Event != m.Event || c.To != m.To {
			continue
		}
		name := nameOf(sch, c)
		for i := range wanted {
			if wanted[i].Name == name {
				wanted[i].Type = schema.Type{}
			}
		}
	}
	return wanted
}

// nameOf returns the name of the field that c converts.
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
