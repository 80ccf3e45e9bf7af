package api

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/api/internal/follow"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// createValue runs CREATE ATTRIBUTE … AS. A replacement is an operation as that of a segment is: it may move the contacts of live segments,
// so it takes dry_run and triggers, and says what triggers get.
func (x *execution) createValue(ctx context.Context, stmt *ast.CreateValue) error {
	op, err := x.beginDefinition(stmt.Options)
	if err != nil {
		return err
	}
	changing := op.step.Context(ctx)
	if stmt.Replace {
		changing = op.countingContext(ctx)
	}
	replaced := false
	note := ""
	_, err = op.store.ChangeSchema(changing, op.sch.Name, func(now *schema.Schema) (*schema.Schema, error) {
		_, replaced = now.Value(stmt.Name.Name)
		v, err := x.definedValue(stmt, now, x.bindOptions(now))
		if err != nil {
			return nil, err
		}
		follow.PinDefinition(ctx, v, now, x.bindOptions(now))
		next := withSegment(now, v)
		note = x.personalDefinitionNote(now, next)
		return next, nil
	})
	got, err := op.end(ctx, err)
	if err == nil && replaced {
		err = consent.Of(x.node, op.sch).AfterDefinitions(ctx)
	}
	return x.confirm(err, "attribute %s %s%s", stmt.Name.Name, protocol.Defined(replaced, op.effects.DryRun), got.Text(op.effects.DryRun)+note)
}

// definedValue is definedSegment for CREATE ATTRIBUTE … AS.
func (x *execution) definedValue(stmt *ast.CreateValue, sch *schema.Schema, opt bind.Options) (*schema.Segment, error) {
	v, err := write.CreateValue(stmt, sch, opt)
	if err != nil {
		return nil, err
	}
	if x.policy(sch).StoredKeysOnly() && mayBeKey(v.ID, sch) {
		return nil, diag.New(diag.Forbidden, stmt.X.Span(), "replacing a named value that a definition uses beside a look-up or a list needs the role read").
			WithHint("give the new value another name")
	}
	return v, x.checkDefinition(stmt, v, sch, opt, &ast.IsNull{X: stmt.X, At: stmt.X.Span()})
}

// mayBeKey says whether a definition that reads a look-up or a list uses a named value, be it through other values.
func mayBeKey(value schema.SegmentID, sch *schema.Schema) bool {
	definitions := slices.Concat(sch.Segments, sch.Values, sch.Channels)
	reached := []schema.SegmentID{value}
	for i := 0; i < len(reached); i++ {
		for k := range definitions {
			switch user := &definitions[k]; {
			case !slices.Contains(user.Uses, reached[i]):
			case len(user.Tables) > 0:
				return true
			case user.Value && !slices.Contains(reached, user.ID):
				reached = append(reached, user.ID)
			}
		}
	}
	return false
}

// markGuardValues has the groups get the named values that a trigger's guards read. It returns the schema after that.
func (x *execution) markGuardValues(ctx context.Context, sch *schema.Schema, d *catalog.TriggerDefinition) (_ *schema.Schema, err error) {
	for _, name := range guardedNames(d) {
		if v, computed := sch.Value(name); computed && !v.ForGuards {
			sch, err = x.node.ChangeSchema(ctx, sch.Name, func(now *schema.Schema) (*schema.Schema, error) { return withGuardMark(now, name, true), nil })
		}
		if err != nil {
			return nil, err
		}
	}
	return sch, nil
}

// unmarkGuardValues takes the mark from the named values that no trigger's guards read any more. A mark that stays does no harm, and the
// catalog refuses to take one that is needed, so failures are ignored.
func (x *execution) unmarkGuardValues(ctx context.Context, sch *schema.Schema) {
	for i := range sch.Values {
		name := sch.Values[i].Name
		reads := func(t *catalog.Trigger) bool { return slices.Contains(guardedNames(&t.TriggerDefinition), name) }
		if sch.Values[i].ForGuards && !slices.ContainsFunc(x.node.Catalog().Triggers(sch.Base), reads) {
			_, _ = x.node.ChangeSchema(ctx, sch.Name, func(now *schema.Schema) (*schema.Schema, error) { return withGuardMark(now, name, false), nil })
		}
	}
}

func guardedNames(d *catalog.TriggerDefinition) []string {
	return []string{d.Rules().Zone, d.Rules().Cap.Attribute}
}

func withGuardMark(now *schema.Schema, name string, mark bool) *schema.Schema {
	if v, ok := now.Value(name); !ok || v.ForGuards == mark {
		return now
	}
	next := now.Clone()
	v, _ := next.Value(name)
	v.ForGuards = mark
	return next
}
