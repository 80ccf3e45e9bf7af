package unnest

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
)

// namedSelect is a name of WITH. It is rewritten when it is first used, so that one which is not used is never refused.
type namedSelect struct {
	ast.NamedSelect
	before *namedSelect // the names that it sees
	around []*outerRows // the rows that it sees
	flat   *ast.Select  // nil until it is used
}

// maxNames bounds the names of WITH in a statement, since each table is looked for among them.
const maxNames = 1000

// declare brings names of WITH into scope.
func (f *flattener) declare(with []ast.NamedSelect) error {
	for _, named := range with {
		if named.View != nil { // it sees no row of its reader
			f.with = &namedSelect{NamedSelect: named, before: f.with}
			continue
		}
		f.names++
		if f.names > maxNames {
			return diag.New(diag.Limit, named.Name.At, "a statement has at most %d names of WITH", maxNames).WithHint("split the statement")
		}
		f.with = &namedSelect{NamedSelect: named, before: f.with, around: slices.Clip(f.around)}
	}
	return nil
}

// named returns the nearest name of WITH that is so called, or nil.
func (f *flattener) named(name string) *namedSelect {
	named := f.with
	for named != nil && named.Name.Name != name {
		named = named.before
	}
	return named
}

// use returns the flat SELECT of a name, and counts it as standing in the statement once more.
func (f *flattener) use(named *namedSelect) (*ast.Select, error) {
	if named.Recursive {
		return nil, notOnePlan(named.Name.At, "only a SELECT can have WITH RECURSIVE").WithHint("ask it in a SELECT of its own")
	}
	if named.View != nil && named.View.IsApart {
		return nil, notOnePlan(named.Name.At, "its dialect is not that of its reader").WithHint("ask it in a SELECT")
	}
	// In a further subquery, the rows that it names could be taken for others.
	if len(named.around) > 0 && len(f.around) > len(named.around) {
		return nil, noSubselect(named.Name.At)
	}
	if named.flat != nil {
		return named.flat, f.repeatAll(named.flat)
	}
	// Counting comes first: it bounds the recursion through a chain of names.
	f.repeated += len(ast.Selects(named.Query))
	if err := cmp.Or(f.repeatAll(named.Query), f.tooLarge(named.Name.At)); err != nil {
		return nil, err
	}
	inside := *f
	inside.with = named.before
	inside.around = named.around
	flat, err := inside.subselect(named.Query, named.Columns)
	f.names = inside.names
	f.repeated = inside.repeated
	named.flat = flat
	return flat, err
}

func (f *flattener) repeatAll(s *ast.Select) error {
	for _, x := range ast.Expressions(s) {
		if err := f.repeat(x); err != nil {
			return err
		}
	}
	return nil
}

// renamed returns a flat SELECT whose first columns have other names.
func (f *flattener) renamed(s *ast.Select, names []ast.Ident) (*ast.Select, error) {
	switch {
	case slices.ContainsFunc(s.Items, isStar):
		return nil, notOnePlan(names[0].At, "the columns of a subselect with * cannot get other names").WithHint("name them in the subselect, with AS")
	case len(names) > len(s.Items):
		return nil, diag.New(diag.Invalid, names[len(s.Items)].At, "the subselect has %s, and %d are named", phrase.Counted(uint64(len(s.Items)), "column"), len(names)).
			WithHint("leave out the names that are too many")
	}
	out, err := f.withoutAliases(s)
	if err != nil {
		return nil, err
	}
	for i := range names {
		// The clauses name columns of the table by now, and an alias of such a name could capture them.
		if f.isColumn(s.From, names[i].Name) && names[i].Name != columnName(out.Items[i]) && !isPlain(out) || len(out.Order) > 0 {
			return nil, notOnePlan(names[i].At, "the columns of this subselect cannot get other names").WithHint("name them in the subselect, with AS")
		}
		out.Items[i].Alias = &names[i]
	}
	return out, nil
}
