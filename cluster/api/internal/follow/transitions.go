package follow

import (
	"regexp"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/views"
)

// comparesSegment matches what stands before a text that the column segment is compared with, within maxListedTokens.
var comparesSegment = regexp.MustCompile(`(?i)\bsegment"?\s*(=|<>|!=|(NOT\s+)?IN\s*\((\s*'([^']|'')*'\s*,)*)\s*$`)

const maxListedTokens = 200

// inTransitions follows the rename of a live segment in a text that reads the table transitions, where its name is a value.
func (e *editor) inTransitions(text string) (string, error) {
	r, sch := e.Renaming, e.before.sch
	renamed, exists := sch.Segment(r.From)
	table, _ := names.FindRelation(sch, names.TransitionsTable)
	readsIt := e.kind == "view" || e.segment != nil && e.segment.Refreshes()
	if r.Kind != ast.KindSegment || !exists || !renamed.Live() || !readsIt || table.Kind != names.TransitionsRelation ||
		!strings.Contains(text, "'") || !views.Mentions(text, sch)[names.TransitionsTable] {
		return text, nil
	}
	tokens, err := lex.All(text)
	var edits []edit
	for i, t := range tokens {
		if t.Kind != lex.Text || lex.Unquote(text[t.Start:t.End]) != r.From {
			continue
		}
		if !comparesSegment.MatchString(text[tokens[max(0, i-maxListedTokens)].Start:t.Start]) {
			return "", diag.New(diag.Conflict, diag.Span{}, "%s reads the table transitions, and has a text that may mean the segment %s", e.owner, phrase.Name(r.From)).
				WithHint("write segment = %s where it does, with %s", phrase.Text(r.From), e.statement)
		}
		edits = append(edits, edit{t.Span(), lex.Quote(r.To, '\'')})
	}
	return bound{text: text}.edited(edits), err
}
