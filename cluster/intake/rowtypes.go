package intake

import (
	"context"
	"slices"

	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// maxBindings is how often rows are bound at most: for what they show, for names that were made, for types that widened,
// and again if others change the schema meanwhile.
const maxBindings = 10

// mapped turns a batch into what is to be written. Names that the base does not have are made, if it is open, with the
// types that their values show, once it is known that a row goes in; inferred types widen until they hold the values.
func (in *upload) mapped(ctx context.Context, b *tabular.Batch) (ingest.Result, error) {
	if in.mapper == nil && b.Rows == 0 && len(b.RowErrors) > 0 { // that is to be told, not which columns are missing
		return ingest.Result{Rejected: ingest.Unread(b)}, nil
	}
	for range maxBindings {
		now, err := in.node.Schema(in.base)
		if err != nil {
			return ingest.Result{}, err
		}
		if in.mapper == nil || in.bound != b.Shape() || in.sch.Base != now.Base || in.version != now.Version {
			if err := in.bind(b); err != nil {
				return ingest.Result{}, err
			}
		}
		res := in.mapper.Map(b)
		if again, err := in.widen(ctx, b, &res); err != nil || again {
			if err != nil {
				return res, err
			}
			continue
		}
		if !in.isUnmade {
			return res, nil
		}
		in.mapper = nil
		if res.Rows == 0 {
			return ingest.Result{Rejected: res.Rejected}, nil
		}
		if _, err := in.Fit(ctx, in.base, in.stmt.Target.Name, in.unmade); err != nil {
			return res, err
		}
	}
	return ingest.Result{}, diag.New(diag.Conflict, diag.Span{}, "others change the base's schema all the time").
		WithHint("make the attributes or the event type first, with CREATE ATTRIBUTE or CREATE EVENT")
}

// bind maps the columns that the rows have so far, under a schema that has what the base lacks.
func (in *upload) bind(b *tabular.Batch) error {
	if err := in.settle(); err != nil {
		return err
	}
	sch, err := in.node.Schema(in.base)
	if err != nil {
		return err
	}
	in.version, in.unmade, in.isUnmade = sch.Version, nil, false
	var found []tabular.Finding
	clock := in.node.Clock(sch)
	for range maxBindings {
		p, err := write.Mapping(in.stmt, ingest.Columns(b, found), sch, bind.Options{Clock: clock, Tables: in.node.Tables(sch)})
		if err != nil {
			return err
		}
		fields := ingest.NewFields(p)
		if len(fields) == 0 && !p.NewEvent {
			return in.use(p, sch, clock, b)
		}
		if found == nil { // only new names are worth a look at every cell
			if found, err = in.look(b); err != nil {
				return err
			}
			continue
		}
		for _, f := range fields {
			if err := doubtOf(found, f); err != nil {
				return err
			}
		}
		if sch, err = write.Fit(sch, in.stmt.Target.Name, fields); err != nil {
			return err
		}
		in.unmade, in.isUnmade = append(in.unmade, fields...), true
	}
	return diag.New(diag.Internal, diag.Span{}, "the columns of the rows find no place in the base")
}

func (in *upload) use(p *write.MappingPlan, sch *schema.Schema, clock int64, b *tabular.Batch) error {
	zone, err := bind.Zone(sch)
	if err != nil {
		return err
	}
	in.plan, in.sch, in.bound, in.total.LeftOut = p, sch, b.Shape(), p.LeftOut
	for _, r := range p.Renamed {
		if in.total.Renamed == nil {
			in.total.Renamed = map[string]string{}
		}
		in.total.Renamed[r.Column] = r.Name
	}
	in.mapper, err = ingest.New(p, clock, zone)
	return err
}

// look finds the types of a batch's columns. The rows behind are read as these are.
func (in *upload) look(b *tabular.Batch) ([]tabular.Finding, error) {
	var all tabular.Survey
	all.Add(b)
	found := all.Findings()
	in.reader.Learn(found)
	for i := range found {
		if c := &b.Columns[i]; c.Untyped && found[i].Form != nil {
			c.Form = found[i].Form
		}
	}
	return found, nil
}

// doubtOf is the error of a new name whose values can be read in two ways.
func doubtOf(found []tabular.Finding, f write.Field) error {
	for i := range found {
		if found[i].Name != f.Name {
			continue
		}
		if doubt := found[i].Doubt(f.Type); doubt != nil {
			return diag.New(diag.Invalid, diag.Span{}, "%s", doubt.Error()).
				WithHint("say how it is written with a parameter of the URL: %s", doubt.Write)
		}
	}
	return nil
}

// widen gives inferred types that do not hold the batch wider ones and says whether it is to be mapped again.
func (in *upload) widen(ctx context.Context, b *tabular.Batch, res *ingest.Result) (bool, error) {
	var fields []write.Field
	for _, f := range ingest.Outgrown(in.plan, b, res.Rejected) {
		isUnmade := slices.ContainsFunc(in.unmade, func(u write.Field) bool { return u.Name == f.Name })
		if !in.stays[f.Name] && !isUnmade {
			fields = append(fields, f)
		}
	}
	if len(fields) == 0 {
		return false, nil
	}
	if err := in.settle(); err != nil {
		return false, err
	}
	was := in.version
	sch, err := in.Fit(ctx, in.base, in.stmt.Target.Name, fields)
	if err != nil {
		return false, err
	}
	if in.stays == nil {
		in.stays = map[string]bool{}
	}
	for _, f := range fields {
		have, _ := sch.TypeOf(in.stmt.Target.Name, f.Name)
		in.stays[f.Name] = have != f.Type // else it may have to widen once more
	}
	if sch.Version == was {
		return false, nil
	}
	in.mapper = nil
	return true, nil
}
