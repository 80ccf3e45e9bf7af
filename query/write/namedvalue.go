package write

import (
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// CreateValue checks CREATE ATTRIBUTE … AS and returns the named value as the catalog is to hold it. It keeps the id of the one that it
// replaces.
func CreateValue(s *ast.CreateValue, sch *schema.Schema, opt bind.Options) (*schema.Segment, error) {
	if err := valueCreatable(s, sch); err != nil {
		return nil, err
	}
	if err := bind.CheckParameters(s, opt.Params); err != nil {
		return nil, err
	}
	written, err := keepWritten(s, sch, opt, false, s.X)
	if err != nil {
		return nil, err
	}
	opt.FollowsViews = true
	inlined, err := bind.Inline(&ast.IsNull{X: s.X, At: s.X.Span()}, sch, opt) // Inline takes conditions
	if err != nil {
		return nil, err
	}
	x := inlined.(*ast.IsNull).X
	out := &schema.Segment{ID: nextSegment(sch), Name: s.Name.Name, Value: true, Text: print.Expr(x), Created: opt.Clock}
	if len(out.Text) > schema.MaxSegmentText {
		return nil, diag.New(diag.Limit, s.X.Span(), "the expression of a named value is at most %d bytes long, not %d", schema.MaxSegmentText, len(out.Text)).
			WithHint("keep many values in a list or a look-up")
	}
	needs, err := bind.StoredValue(x, sch, opt)
	if err != nil {
		return nil, err
	}
	setNeeds(out, needs)
	written.storeIn(out)
	old, replaces := sch.Value(out.Name)
	if replaces {
		out.DisplayName = old.DisplayName
	}
	if err := describeValue(out, s.Options); err != nil || !replaces {
		return out, err
	}
	out.ID = old.ID
	out.ForGuards = old.ForGuards
	if err := replaceable(s.Name, s.X.Span(), sch, old, out, opt); err != nil {
		return nil, err
	}
	return out, guardsFollow(s.Name, sch, out)
}

// guardsFollow refuses a replacement after which a named value could no longer be the zone or the cap that it is: the replaced one, or
// one that uses it. Sending would go on without that guard.
func guardsFollow(n ast.Ident, sch *schema.Schema, replacement *schema.Segment) error {
	after := sch.Clone()
	after.PutDefinition(replacement)
	for i := range sch.Values {
		if !sch.Values[i].ForGuards {
			continue
		}
		name := &ast.Name{Parts: []ast.Ident{{Name: sch.Values[i].Name, At: n.At}}}
		was, invalid := bind.GuardAttribute(name, sch)
		is, err := bind.GuardAttribute(name, after)
		if err != nil && invalid == nil {
			return err
		}
		if invalid == nil && was.Type != is.Type && (!was.Type.Numeric() || !is.Type.Numeric()) {
			return diag.New(diag.Conflict, n.At, "%s is the zone or the cap of a trigger, and would be %s in place of %s", phrase.Name(was.Name), is.Type, was.Type).
				WithHint("keep its type, or take it out of the trigger first")
		}
	}
	return nil
}

// valueCreatable checks what needs no look at the expression.
func valueCreatable(s *ast.CreateValue, sch *schema.Schema) error {
	if err := checkName(s.Name.At, "an attribute", s.Name.Name, reservedAttributes); err != nil {
		return err
	}
	name := phrase.Name(s.Name.Name)
	if _, stored := sch.Attr(s.Name.Name); stored {
		return diag.New(diag.Exists, s.Name.At, "there is an attribute %s already, which holds stored values", name).
			WithHint("choose another name, or DROP ATTRIBUTE %s first", name)
	}
	_, exists := sch.Value(s.Name.Name)
	switch {
	case exists && !s.Replace:
		return valueExists(s.Name).WithHint("write CREATE OR REPLACE ATTRIBUTE %s AS … to put this one in its place", name)
	case !exists && len(sch.Values) >= schema.MaxValues:
		return diag.New(diag.Limit, s.Name.At, "a base has at most %d named values", schema.MaxValues).WithHint("drop those that nobody uses; SHOW ATTRIBUTES lists them")
	}
	return nil
}

func valueExists(n ast.Ident) *diag.Error {
	return diag.New(diag.Exists, n.At, "there is a named value %s already", phrase.Name(n.Name)).WithHint("choose another name, or drop that one first")
}

// notWritten is the error of a write to a named value, or nil if the name is none.
func notWritten(sch *schema.Schema, name string, at diag.Span) error {
	if _, ok := sch.Value(name); !ok {
		return nil
	}
	return diag.New(diag.Invalid, at, "%s is a named value, which is computed and cannot be written", phrase.Name(name)).
		WithHint("leave it out, or write it under another name")
}

// dropValue returns the schema without a named value, unless others use it.
func dropValue(n ast.Ident, v *schema.Segment, sch *schema.Schema) (*schema.Schema, error) {
	out := edit(sch)
	out.DropDefinition(v.ID)
	return edited(out, unused(n, "attribute", "dropped", segmentUsers(sch, v.ID)))
}

// renameValue returns the schema with a named value under its new name.
func renameValue(s *ast.Rename, v *schema.Segment, sch *schema.Schema) (*schema.Schema, error) {
	if err := checkName(s.To.At, "an attribute", s.To.Name, reservedAttributes); err != nil {
		return nil, err
	}
	if sch.Readable(s.To.Name) {
		return nil, exists(s.To, "attribute", schema.Type{})
	}
	renamed := *v
	renamed.Name = s.To.Name
	out := edit(sch)
	out.PutDefinition(&renamed)
	return out, nil
}
