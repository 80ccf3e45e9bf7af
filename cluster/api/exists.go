package api

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// fillingPoll is how often IF NOT EXISTS checks whether another statement has finished filling the list or segment of its name.
const fillingPoll = 20 * time.Millisecond

// unlessSatisfied runs a definition, unless its IF NOT EXISTS or IF EXISTS leaves nothing to do.
func (x *execution) unlessSatisfied(ctx context.Context, stmt ast.Stmt, run runFunc[ast.Stmt]) (err error) {
	drop, isDrop := stmt.(*ast.Drop)
	erases := isDrop && drop.Now
	for again := true; ; {
		// This check is repeated after every failure. Programs that start together send the same statement at once, and the loser of
		// that race must succeed too.
		if message, satisfied := x.satisfied(stmt); satisfied {
			if erases { // an earlier attempt may have missed a store
				if err := x.checkStoresHaveErasures(ctx); err != nil {
					return err
				}
			}
			return x.to.Message(message)
		}
		if !again {
			return err
		}
		err = run(x, ctx, stmt)
		if err == nil {
			return nil
		}
		// An erasure may fail after it has dropped its base, which must not pass for a lost race.
		if known, ok := errors.AsType[*diag.Error](err); erases && (!ok || known.Code != diag.Name) {
			return err
		}
		// A list or segment that is being filled does not exist yet, and may still fail. So wait, and then try again.
		again = ctx.Err() == nil && x.filledByAnother(stmt, err)
		if again {
			time.Sleep(fillingPoll)
		}
	}
}

// filledByAnother says whether a CREATE … IF NOT EXISTS failed because a segment or list of its name is being filled.
func (x *execution) filledByAnother(stmt ast.Stmt, failure error) bool {
	sch, found := x.node.FindSchema(x.req.Base)
	if known, ok := errors.AsType[*diag.Error](failure); !found || !ok || known.Code != diag.Conflict && known.Code != diag.Exists {
		return false
	}
	switch s := stmt.(type) {
	case *ast.CreateSegment:
		return s.IfNotExists && slices.ContainsFunc(sch.Segments, func(g schema.Segment) bool { return g.Building && g.Name == s.Name.Name })
	case *ast.CreateList:
		return s.IfNotExists && slices.ContainsFunc(sch.Tables, func(t schema.Table) bool { return t.Building && t.Name == s.Name.Name })
	}
	return false
}

// satisfied says whether IF NOT EXISTS or IF EXISTS leaves a statement nothing to do. message is its answer then.
func (x *execution) satisfied(stmt ast.Stmt) (message string, satisfied bool) {
	if what, exists := x.existing(stmt); exists {
		return what + " exists already", true
	}
	what, missing := x.missing(stmt)
	return what + " does not exist", missing
}

// missing says whether a statement has IF EXISTS and nothing has its name. A name that belongs to another kind, as a waterfall's in
// DROP SEGMENT, is not missing: the statement then says what to write.
func (x *execution) missing(stmt ast.Stmt) (what string, missing bool) {
	if s, ok := stmt.(*ast.DropPrincipal); ok {
		return strings.ToLower(s.Kind.String()) + " " + s.Name.Name, s.IfExists && x.node.Catalog().Principal(s.Name.Name) == nil
	}
	if s, ok := stmt.(*ast.Drop); ok && s.Kind == ast.KindBase {
		_, exists := x.node.Catalog().Base(s.Name.Name)
		return "base " + s.Name.Name, s.IfExists && !exists
	}
	sch, found := x.node.FindSchema(x.req.Base)
	if !found {
		return "", false
	}
	switch s := stmt.(type) {
	case *ast.Drop:
		return kindName(s.Kind) + " " + s.Name.Name, s.IfExists && !nameTaken(sch, s.Kind, s.Name.Name)
	case *ast.ControlTrigger:
		return "trigger " + s.Name.Name, s.IfExists && x.node.Catalog().Trigger(sch.Base, s.Name.Name) == nil
	case *ast.DropChannel:
		_, ok := sch.Channel(s.Name.Name)
		return "channel " + s.Name.Name, s.IfExists && !ok
	case *ast.ControlSource:
		return "source " + s.Name.Name, s.IfExists && x.node.Catalog().Source(sch.Base, s.Name.Name) == nil
	}
	return "", false
}

// nameTaken says whether a schema has a name among those that a kind shares.
func nameTaken(sch *schema.Schema, kind ast.ObjectKind, name string) (taken bool) {
	switch kind {
	case ast.KindAttribute:
		taken = sch.Readable(name)
	case ast.KindEvent, ast.KindObject:
		_, taken = sch.Event(name)
	case ast.KindSegment, ast.KindWaterfall:
		_, taken = sch.Segment(name)
	case ast.KindLookup, ast.KindList:
		_, taken = sch.Table(name, kind == ast.KindList)
	}
	return taken
}

// existing says whether a statement has IF NOT EXISTS and its name is taken by something of its kind. what names that for the answer.
func (x *execution) existing(stmt ast.Stmt) (what string, exists bool) {
	if s, ok := stmt.(*ast.CreateBase); ok {
		_, found := x.node.FindSchema(s.Name.Name)
		return "base " + s.Name.Name, s.IfNotExists && found
	}
	sch, found := x.node.FindSchema(x.req.Base)
	if !found {
		return "", false
	}
	switch s := stmt.(type) {
	case *ast.CreateAttribute:
		_, ok := sch.Attr(s.Name.Name)
		return "attribute " + s.Name.Name, s.IfNotExists && ok
	case *ast.CreateValue:
		_, ok := sch.Value(s.Name.Name)
		return "attribute " + s.Name.Name, s.IfNotExists && ok
	case *ast.CreateEvent:
		ev, ok := sch.Event(s.Name.Name)
		return "event " + s.Name.Name, s.IfNotExists && ok && !ev.Object
	case *ast.CreateObject:
		ev, ok := sch.Event(s.Name.Name)
		return "object " + s.Name.Name, s.IfNotExists && ok && ev.Object
	case *ast.CreateSegment:
		seg, ok := sch.Segment(s.Name.Name)
		return "segment " + s.Name.Name, s.IfNotExists && ok && !seg.Waterfall()
	case *ast.CreateWaterfall:
		seg, ok := sch.Segment(s.Name.Name)
		return "waterfall " + s.Name.Name, s.IfNotExists && ok && seg.Waterfall()
	case *ast.CreateLookup:
		_, ok := sch.Table(s.Name.Name, false)
		return "look-up " + s.Name.Name, s.IfNotExists && ok
	case *ast.CreateList:
		_, ok := sch.Table(s.Name.Name, true)
		return "list " + s.Name.Name, s.IfNotExists && ok
	case *ast.CreateTrigger:
		return "trigger " + s.Name.Name, s.IfNotExists && x.node.Catalog().Trigger(sch.Base, s.Name.Name) != nil
	case *ast.CreateChannel:
		_, ok := sch.Channel(s.Name.Name)
		return "channel " + s.Name.Name, s.IfNotExists && ok
	case *ast.CreateSource:
		return "source " + s.Name.Name, s.IfNotExists && x.node.Catalog().Source(sch.Base, s.Name.Name) != nil
	}
	return "", false
}
