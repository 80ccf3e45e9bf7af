package follow

import (
	"cmp"
	"errors"
	"reflect"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
)

// Only the binder knows what a name means: zip may be an attribute, a property, a step or a column of a subquery, all in one text. So the
// occurrences of the old name are replaced until the plan is the old one. Usually that takes all of them. Otherwise each error of the
// binder shows the next one. The comparison of the plans alone decides whether a text is right.

// renamed returns a text that has the same plan after the change.
func (e *editor) renamed(f form, text string) (string, error) {
	was, err := e.bind(e.before, f, text)
	s := &search{editor: e, was: was, form: f, newNames: map[ast.Span]string{}, tried: map[string]bool{}}
	s.form.event = e.Renaming.event(f.event)
	s.findOccurrences()
	switch {
	case err != nil && len(s.occurrences) == 0: // what is not valid is not made worse
		return text, nil
	case err != nil:
		return "", diag.New(diag.Conflict, diag.Span{}, "%s has the name %s and is not valid now, so it cannot follow", e.owner, phrase.Name(e.Renaming.From)).
			WithHint("change it first, with %s, or drop it", e.statement)
	}
	s.want = was.meaning()
	s.columns = was.items()
	s.triesLeft = 64 + 4*len(s.occurrences)
	if s.from(make([]byte, len(s.occurrences)), true) {
		return s.found, nil
	}
	if listed := e.withColumnsListed(was); listed != text {
		if same, err := e.bind(e.before, f, listed); err == nil && same.meaning() == s.want {
			return e.renamed(f, listed)
		}
	}
	refusal := diag.New(diag.Conflict, diag.Span{}, "%s would have another meaning%s", e.owner, e.circumstance())
	if s.failure != nil {
		refusal = e.invalid(s.failure)
	}
	return "", refusal.WithHint("choose another name, or change the %s first, with %s", e.kind, e.statement)
}

// search looks for the occurrences to replace in one text. A choice has a byte for each, which is 1 if it is replaced.
type search struct {
	*editor
	was         bound
	form        form // after the change
	occurrences []ast.Span
	newNames    map[ast.Span]string // of the occurrences
	columns     []column
	want        string

	tried     map[string]bool
	triesLeft int
	found     string
	failure   error // of the choice that replaces all; nil if that binds
}

func (s *search) findOccurrences() {
	if s.was.tree == nil || s.Renaming.From == "" {
		return
	}
	// A name with points may be written in several parts.
	among := func(parts []ast.Ident) {
		for first := range parts {
			for last := first; last < len(parts); last++ {
				at := parts[first].At.To(parts[last].At)
				if to, matches := s.Renaming.replacement(ast.Dotted(parts[first : last+1])); matches && s.was.isInText(at) {
					s.newNames[at] = to
					s.occurrences = append(s.occurrences, at)
				}
			}
		}
	}
	var skipped []ast.Span
	visitFields(reflect.ValueOf(s.was.tree), func(node any) bool {
		switch node := node.(type) {
		case ast.Literal:
			return false
		case ast.Item:
			if hasAlias(node) {
				skipped = append(skipped, node.Alias.At)
			}
		case ast.Call:
			skipped = append(skipped, node.Fn.At)
		case ast.Aggregate:
			skipped = append(skipped, node.Fn.At)
		case []ast.Ident:
			among(node)
			return false
		case ast.Ident:
			among([]ast.Ident{node})
		}
		return true
	})
	s.occurrences = slices.DeleteFunc(s.occurrences, func(at ast.Span) bool { return slices.Contains(skipped, at) })
	slices.SortFunc(s.occurrences, func(a, b ast.Span) int { return cmp.Compare(a.Start, b.Start) })
	s.occurrences = slices.CompactFunc(s.occurrences, overlap)
}

func overlap(a, b ast.Span) bool { return a.Start < b.End && b.Start < a.End }

// from says whether a choice has the old plan, or one that replaces more.
func (s *search) from(choice []byte, isFirst bool) bool {
	isRight, at, err := s.try(choice)
	if isRight {
		return true
	}
	if isFirst {
		s.failure = err
	}
	if isFirst && len(choice) > 0 {
		isRight, _, s.failure = s.try(slices.Repeat([]byte{1}, len(choice)))
		if isRight {
			return true
		}
	}
	for _, i := range suspects(choice, at, err) {
		next := slices.Clone(choice)
		next[i] = 1
		if s.tried[string(next)] || s.triesLeft <= 0 || s.ctx.Err() != nil {
			continue
		}
		s.tried[string(next)] = true
		if s.from(next, false) {
			return true
		}
	}
	return false
}

// suspects returns the occurrences that may be worth replacing next, first those in the span of the error. There are none if that has
// only occurrences which are replaced already.
func suspects(choice []byte, at []ast.Span, err error) []int {
	known, _ := errors.AsType[*diag.Error](err)
	var placed, others []int
	blamesChoice := false
	for i := range choice {
		switch isPlaced := known != nil && overlap(at[i], known.Span); {
		case choice[i] == 1:
			blamesChoice = blamesChoice || isPlaced
		case isPlaced:
			placed = append(placed, i)
		default:
			others = append(others, i)
		}
	}
	if blamesChoice && placed == nil {
		return nil
	}
	return append(placed, others...)
}

// try binds the text of a choice. at has the occurrences as they lie in its query.
func (s *search) try(choice []byte) (isRight bool, at []ast.Span, _ error) {
	s.triesLeft--
	edits := s.edits(choice)
	text := s.was.edited(edits)
	is, err := s.bind(s.after, s.form, text)
	if err == nil && is.meaning() == s.want {
		s.found = text
		return true, nil, nil
	}
	shift, next := is.start-s.was.start, 0
	for i, old := range s.occurrences {
		for ; next < len(edits) && edits[next].at.End <= old.Start; next++ {
			shift += len(edits[next].text) - (edits[next].at.End - edits[next].at.Start)
		}
		length := old.End - old.Start
		if choice[i] == 1 {
			length = len(spelled(s.newNames[old], s.was.dialect))
		}
		at = append(at, ast.Span{Start: old.Start + shift, End: old.Start + shift + length})
	}
	return false, at, err
}

// edits replaces the occurrences of a choice, and gives the columns that have one their old names.
func (s *search) edits(choice []byte) (edits []edit) {
	var replaced []ast.Span
	for i, at := range s.occurrences {
		if choice[i] == 1 {
			replaced = append(replaced, at)
			edits = append(edits, edit{at, spelled(s.newNames[at], s.was.dialect)})
		}
	}
	for _, c := range s.columns {
		isEdited := func(part ast.Span) bool {
			return slices.ContainsFunc(replaced, func(at ast.Span) bool { return overlap(at, part) })
		}
		naming := c.At // the part from which the column has its name
		plain, isName := c.X.(*ast.Name)
		if isName && plain.Parts[len(plain.Parts)-1].Name == c.name {
			naming = plain.Parts[len(plain.Parts)-1].At
		}
		switch {
		case hasAlias(c.Item) && c.Alias.Name == s.Renaming.To && isName && slices.Contains(replaced, plain.Span()): // the rename is taken back
			edits = append(edits, edit{at: ast.Span{Start: plain.Span().End, End: c.Alias.At.End}})
		case !hasAlias(c.Item) && c.name != "" && isEdited(naming):
			edits = append(edits, c.keepName(s.was.dialect))
		}
	}
	return edits
}
