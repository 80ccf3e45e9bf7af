package write

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// CreateWaterfall checks CREATE WATERFALL and returns the segment, which has Parts, as the catalog is to hold it. It
// keeps the id of the waterfall that it replaces.
func CreateWaterfall(s *ast.CreateWaterfall, sch *schema.Schema, opt bind.Options) (*schema.Segment, error) {
	old, exists := sch.Segment(s.Name.Name)
	if err := checkName(s.Name.At, "a waterfall", s.Name.Name, nil); err != nil {
		return nil, err
	}
	if err := CheckVersion(s.Name, s.Replace, s.Options, sch); err != nil {
		return nil, err
	}
	if exists {
		if err := replaces(s.Name, old, s.Replace, true, ""); err != nil {
			return nil, err
		}
	} else if err := roomForSegment(s.Name, sch); err != nil {
		return nil, err
	}
	if err := bind.CheckParameters(s, opt.Params); err != nil {
		return nil, err
	}
	out := &schema.Segment{ID: nextSegment(sch), Name: s.Name.Name, Created: opt.Clock}
	if err := describeSegment(out, old, s.Options, opt); err != nil {
		return nil, err
	}
	var conditions []ast.Expr
	for _, p := range s.Parts {
		conditions = append(conditions, p.Where)
	}
	written, err := keepWritten(s, sch, opt, false, conditions...)
	if err != nil {
		return nil, err
	}
	written.storeIn(out)
	opt.FollowsViews = true
	s = new(*s)
	s.Parts = slices.Clone(s.Parts)
	if err := addParts(out, s, sch, opt); err != nil {
		return nil, err
	}
	needs, err := bind.StoredParts(s.Parts, sch, opt)
	if err != nil {
		return nil, err
	}
	setNeeds(out, needs)
	if !exists {
		return out, nil
	}
	out.ID = old.ID
	return out, replaceable(s.Name, s.Name.At, sch, old, out, opt)
}

// addParts checks the parts, puts the values of parameters into them, and stores their texts.
func addParts(out *schema.Segment, s *ast.CreateWaterfall, sch *schema.Schema, opt bind.Options) (err error) {
	if n := len(s.Parts); n == 0 || n > schema.MaxSets {
		return diag.New(diag.Limit, s.Name.At, "a waterfall has 1 to %d parts, not %d", schema.MaxSets, n)
	}
	seen := make(map[string]bool, len(s.Parts))
	size := 0
	for i, p := range s.Parts {
		if err := checkPart(s, i, seen); err != nil {
			return err
		}
		part := schema.Part{Name: p.Name.Name}
		if p.Where != nil {
			if s.Parts[i].Where, err = bind.Inline(p.Where, sch, opt); err != nil {
				return err
			}
			part.Text = print.Expr(s.Parts[i].Where)
		}
		if size += len(part.Text); size > schema.MaxSegmentText {
			return diag.New(diag.Limit, p.Name.At, "the conditions of a waterfall are at most %d bytes long together", schema.MaxSegmentText).
				WithHint("make segments of the long ones, and name them: %s: IN SEGMENT …", phrase.Name(p.Name.Name))
		}
		out.Parts = append(out.Parts, part)
	}
	return nil
}

func checkPart(s *ast.CreateWaterfall, i int, seen map[string]bool) error {
	p := s.Parts[i]
	if err := checkName(p.Name.At, "a part", p.Name.Name, nil); err != nil {
		return err
	}
	switch {
	case seen[p.Name.Name]:
		return diag.New(diag.Exists, p.Name.At, "there are two parts called %s", phrase.Name(p.Name.Name)).WithHint("give one of them another name")
	case p.Where == nil && i < len(s.Parts)-1:
		return diag.New(diag.Invalid, p.Name.At, "%s has no condition, so it takes everybody who is left, and nobody comes to %s", phrase.Name(p.Name.Name), phrase.Name(s.Parts[i+1].Name.Name)).
			WithHint("write %s: condition, or put it last", phrase.Name(p.Name.Name))
	case p.Where == nil && i == 0:
		return diag.New(diag.Invalid, p.Name.At, "the only part of a waterfall takes everybody").WithHint("write %s AS vip: ltv > 100, %s", phrase.Name(s.Name.Name), phrase.Name(p.Name.Name))
	}
	seen[p.Name.Name] = true
	return nil
}
