package intake

import (
	"context"
	"slices"

	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// Typed is an attribute or a property that rows have made, or whose type they have widened.
type Typed struct {
	Name   string `json:"name"`
	Type   string `json:"type"`
	Reason string `json:"reason,omitempty"` // why it has that type, where that may surprise
}

// mapBatch maps a batch and sets in.sch to the schema that it used. A request is read only once, so types are inferred
// incrementally.
func (in *upload) mapBatch(ctx context.Context, b *tabular.Batch) (ingest.Result, error) {
	now, err := in.store.Schema(in.base)
	if err != nil {
		return ingest.Result{}, err
	}
	if b.Full { // more may follow
		in.step.Hold(now)
	}
	if in.rows == nil {
		in.rows = ingest.NewImport(ingest.Config{
			Stmt: in.stmt, Dialect: in.dialect, Delimiter: in.reader.Delimiter(), Skips: true, Options: in.options, Fit: in.fit, Find: in.find, Peek: in.find,
			Outlines: in.outlines, FindIDs: in.findIDs, RejectsUndeclared: in.rejectsUndeclared,
		}, now)
	} else if now.Base != in.sch.Base || now.Version > in.sch.Version {
		// Queued batches were mapped under the old schema.
		if err := in.drain(); err != nil {
			return ingest.Result{}, err
		}
		in.rows.Use(now)
	}
	res, err := in.rows.Map(ctx, b)
	in.sch = in.rows.Schema()
	return res, err
}

func (in *upload) fit(ctx context.Context, fields []write.Field) (*schema.Schema, error) {
	if err := in.drain(); err != nil {
		return nil, err
	}
	return in.Fit(ctx, in.base, in.stmt.Target.Name, fields)
}

// report adds to the answer what became of the columns.
func (in *upload) report() {
	t := in.total
	if in.rows != nil {
		r := in.rows.Report()
		t.New = typed(r.New)
		t.Widened = typed(r.Widened)
		t.LeftOut = r.LeftOut
		t.Notes = append(t.Notes, r.Notes...)
		if len(t.New) > 0 {
			isNew := func(name string) bool {
				return slices.ContainsFunc(t.New, func(made Typed) bool { return made.Name == name })
			}
			t.Notes = append(t.Notes, in.node.Tables(in.sch).PaddedKeyWarnings(in.stmt.Target.Name, isNew)...)
		}
		for _, to := range r.Renamed {
			if t.Renamed == nil {
				t.Renamed = map[string]string{}
			}
			t.Renamed[to.Column] = to.Name
		}
	}
	t.Notes = append(t.Notes, in.reader.Notes()...)
}

func typed(names []ingest.Typed) (out []Typed) {
	for _, n := range names {
		out = append(out, Typed{n.Name, n.Type.String(), n.Reason})
	}
	return out
}
