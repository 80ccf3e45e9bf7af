package oracle

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// affinity answers AFFINITY: it lists the units, and looks at all of them for each value.
func (c *compiler) affinity(s *ast.Affinity, clock int64) (Answer, error) {
	clock, err := c.asOf(s.AsOf, clock)
	if err != nil {
		return Answer{}, err
	}
	limit := 3
	if s.Limit != nil {
		if limit, err = strconv.Atoi(s.Limit.Text); err != nil || limit < 1 || limit > schema.MaxProps {
			return Answer{}, diag.New(diag.Limit, s.Limit.At, "a value has 1 to %d partners", schema.MaxProps)
		}
	}
	unitsOf, item, err := c.units(s)
	if err != nil {
		return Answer{}, err
	}
	found, err := c.match(s.Among, c.contacts(), clock)
	if err != nil {
		return Answer{}, err
	}
	var units []map[string]val
	for _, en := range found {
		if units = append(units, unitsOf(en)...); en.err != nil {
			return Answer{}, en.err
		}
	}
	a := answerOf(found)
	a.Columns, a.Rows = []string{"item", "rank", "partner", "together", "confidence", "lift"}, partnerRows(units, item, limit)
	return a, nil
}

// units compiles what gives the units of a contact, each with its values by their texts. It also returns the type of the values.
func (c *compiler) units(s *ast.Affinity) (func(*env) []map[string]val, typ, error) {
	sel, err := c.selector(s.Sel, scope{})
	if err != nil {
		return nil, typ{}, err
	}
	if sel.object || s.Window != nil && s.Window.Kind == ast.WinEachOf {
		return nil, typ{}, diag.New(diag.Invalid, s.Sel.At, "AFFINITY takes events in one window")
	}
	win, err := c.eventWindow(s.Window, scope{}, sel.types)
	if err != nil {
		return nil, typ{}, err
	}
	item, err := c.ofEachEvent(&s.Item, sel, func(k schema.Kind) bool { return k == kText || k == kInt })
	per := constant(typ{kind: kBool}, boolean(true), diag.Span{})
	if err == nil && s.Per != nil {
		per, err = c.ofEachEvent(s.Per, sel, func(k schema.Kind) bool { return k != schema.KindFloat && k != kSet })
	}
	if err == nil && s.Per != nil && c.decides(ast.Dotted(s.Per.Parts), &s.Item) {
		err = diag.New(diag.Invalid, s.Per.Span(), "each unit has one value")
	}
	return func(en *env) []map[string]val {
		units, r := map[string]map[string]val{}, win(en)
		for _, e := range sel.events(en) {
			value, of := en.readOf(item, e), en.readOf(per, e)
			if r.none || !r.holds(e.ms) || !value.ok || !of.ok {
				continue
			}
			key := cellText(per.t, of)
			if units[key] == nil {
				units[key] = map[string]val{}
			}
			units[key][cellText(item.t, value)] = value
		}
		return slices.Collect(maps.Values(units))
	}, item.t, err
}

// decides says whether an item is a property, or a column of a look-up with that key.
func (c *compiler) decides(property string, item *ast.Name) bool {
	t, ok := c.s().Table(item.Parts[0].Name, false)
	return property == ast.Dotted(item.Parts) || ok && len(item.Parts) > 1 && t.Key == property
}

// ofEachEvent compiles a property, or a column of a look-up, of a kind that is allowed.
func (c *compiler) ofEachEvent(n *ast.Name, sel selector, allowed func(schema.Kind) bool) (node, error) {
	if n.Parts[0].Name == "contact" {
		return node{}, diag.New(diag.Invalid, n.Span(), "all events of a contact have the same")
	}
	x, err := c.name(n, scope{event: true, types: sel.types})
	if err == nil && !allowed(x.t.kind) {
		err = diag.New(diag.Type, n.Span(), "AFFINITY takes no %s here", x.t)
	}
	return x, err
}

func partnerRows(units []map[string]val, t typ, limit int) (rows [][]Cell) {
	values, having := map[string]val{}, map[string]int{}
	for _, unit := range units {
		for text, v := range unit {
			values[text] = v
			having[text]++
		}
	}
	byValue := func(a, b string) int { return compare(t.kind, values[a], values[b]) }
	for _, item := range slices.SortedFunc(maps.Keys(values), byValue) {
		together := map[string]int{}
		for _, unit := range units {
			if _, has := unit[item]; has {
				for partner := range unit {
					together[partner]++
				}
			}
		}
		delete(together, item)
		best := slices.SortedFunc(maps.Keys(together), func(a, b string) int { return cmp.Or(together[b]-together[a], byValue(a, b)) })
		for i, partner := range best[:min(limit, len(best))] {
			n := together[partner]
			rows = append(rows, []Cell{
				{Text: item}, countCell(i + 1), {Text: partner}, countCell(n), shareCell(n, having[item]), shareCell(n*len(units), having[item]*having[partner]),
			})
		}
	}
	return rows
}
