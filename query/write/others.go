package write

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// others maps the columns that the statement's list does not mention, each to its own name, or to the one that the base has
// in other letters: COUNTRY is the country, if the file has no column country.
func (m *mapper) others() []ast.Assign {
	mentioned := map[string]bool{}
	for _, a := range m.stmt.Map {
		mentioned[ast.Dotted(a.Name.Parts)] = true
		ast.Walk(a.X, func(x ast.Expr) bool {
			if n, ok := x.(*ast.Name); ok {
				mentioned[ast.Dotted(n.Parts)] = true
			}
			return true
		})
	}
	renamed := m.inOtherLetters(mentioned)
	out := make([]ast.Assign, 0, len(m.columns))
	for i, c := range m.columns {
		column, name := m.quoted(c.Name), renamed[c.Name]
		switch {
		case mentioned[c.Name], c.OnlyNamed:
		case name != "":
			m.out.Renamed = append(m.out.Renamed, Renamed{c.Name, name})
			out = append(out, ast.Assign{Name: m.quoted(name), X: &column})
		case slices.Contains(m.fields(), c.Name):
			out = append(out, ast.Assign{Name: column, X: &column})
		case c.OnlyObjects && m.out.Whole:
			// Nobody has chosen between a row for each object and their JSON, so the rows that have some are rejected.
		case c.Empty:
			out = append(out, m.cleared(column)...)
		case refusal(c) != "":
			m.out.Refused = append(m.out.Refused, Refused{i, refusal(c)})
		default:
			out = append(out, ast.Assign{Name: column, X: &column})
		}
	}
	return out
}

// refusal says why nothing is made for a key of JSON.
func refusal(c names.Column) string {
	if known, ok := errors.AsType[*diag.Error](checkName(diag.Span{}, "a key", c.Name, nil)); ok && c.Keyed {
		return known.Msg
	}
	return c.Refused
}

func (m *mapper) quoted(name string) ast.Name {
	return ast.Name{Parts: []ast.Ident{{Name: name, Quoted: true, At: fileSpan(m.stmt)}}}
}

// cleared maps a column that is only null, and has no name of its own, to the names below it: the object that it was in
// other files.
func (m *mapper) cleared(column ast.Name) (out []ast.Assign) {
	name := ast.Dotted(column.Parts)
	for _, field := range m.fields() {
		own := func(c names.Column) bool { return c.Name == field }
		if strings.HasPrefix(field, name+".") && !slices.ContainsFunc(m.columns, own) {
			out = append(out, ast.Assign{Name: m.quoted(field), X: &column})
		}
	}
	below := func(c names.Column) bool { return strings.HasPrefix(c.Name, name+".") }
	if len(out) == 0 && !slices.ContainsFunc(m.columns, below) {
		m.leaveOutEmpty(name)
	}
	return out
}

// fields returns the names that a row of the target may have without making one.
func (m *mapper) fields() []string {
	if m.known != nil {
		return m.known
	}
	switch {
	case m.out.Table != nil:
		m.known = []string{m.out.Table.Key}
		for _, c := range m.out.Table.Columns {
			m.known = append(m.known, c.Name)
		}
	case m.out.Event != nil && m.out.Event.Object:
		m.known = append(namesWithout(fields(m.out.Event), schema.ObjectID), names.Contact, schema.ObjectID)
	case m.out.Event != nil:
		m.known = append(fields(m.out.Event), names.Contact, "time", "event_id")
	default:
		m.known = []string{"id", "created_at"}
		for _, a := range m.sch.Attrs {
			m.known = append(m.known, a.Name)
		}
		// A column that means a named value is refused, and must not become an attribute beside it.
		for _, v := range m.sch.Values {
			m.known = append(m.known, v.Name)
		}
	}
	return m.known
}

// inOtherLetters returns the names that the target has by the columns that are called so but for capitals, and for what
// stands between the words of a name that somebody declared: "Opted In" is opted_in. Where two could be meant neither is.
func (m *mapper) inOtherLetters(mentioned map[string]bool) map[string]string {
	columns, taken := map[string][]string{}, map[string]bool{}
	for _, field := range m.fields() {
		taken[field] = mentioned[field]
	}
	for _, c := range m.columns {
		if _, is := taken[c.Name]; is {
			taken[c.Name] = true
		} else if !mentioned[c.Name] {
			columns[words(c.Name)] = append(columns[words(c.Name)], c.Name)
		}
	}
	out := map[string]string{}
	for _, field := range m.fields() {
		alike := columns[words(field)]
		if len(alike) != 1 || taken[field] || m.builtIn(field) && !strings.EqualFold(alike[0], field) {
			continue
		}
		if _, two := out[alike[0]]; two {
			field = ""
		}
		out[alike[0]] = field
	}
	maps.DeleteFunc(out, func(_, field string) bool { return field == "" })
	return out
}

// FieldFor returns the field to which * would map a column, or nothing if there is none or several could be meant.
func FieldFor(column string, fields []string) string {
	if slices.Contains(fields, column) {
		return column
	}
	alike := slices.DeleteFunc(slices.Clone(fields), func(field string) bool { return words(field) != words(column) })
	if len(alike) != 1 {
		return ""
	}
	return alike[0]
}

// words returns a name in small letters with one mark between its words.
func words(name string) string {
	return strings.Map(func(r rune) rune {
		if r == ' ' || r == '-' {
			return '_'
		}
		return unicode.ToLower(r)
	}, name)
}

// builtIn says whether rows of the target have a name without anybody having declared it.
func (m *mapper) builtIn(field string) bool {
	return m.out.Table == nil && slices.Contains([]string{"id", "created_at", names.Contact, "time", "event_id"}, field)
}

// needs returns the names to which something has to be mapped.
func (m *mapper) needs() []string {
	switch ev := m.out.Event; {
	case m.out.Table != nil:
		return []string{m.out.Table.Key}
	case ev != nil && ev.Object:
		return []string{names.Contact, schema.ObjectID}
	case ev != nil:
		return []string{names.Contact, "time"}
	}
	return []string{"id"}
}

// missing is the error of a mapping without id, contact or time. Its hint keeps the other columns where the statement
// takes them all.
func (m *mapper) missing(what string) error {
	e := diag.New(diag.Invalid, fileSpan(m.stmt), "nothing is mapped to %s, which every row of %s needs", what, phrase.Name(m.stmt.Target.Name))
	if what == "time" {
		e.Reason = diag.NoTime
	}
	var columns []string
	for _, c := range m.columns {
		columns = append(columns, c.Name)
	}
	if m.stmt.File == nil { // rows of a request
		return e.WithHint("call the column that has it %s; the columns are %s", what, phrase.List(columns))
	}
	if len(m.stmt.Map) > 0 {
		if near, ok := diag.Suggest(what, columns); ok {
			return e.WithHint("did you forget %s = %s in the list? The file's columns are %s", what, phrase.Name(near), phrase.List(columns))
		}
		return e.WithHint("add %s = … to the list, of the file's columns %s", what, phrase.List(columns))
	}
	if near, ok := diag.Suggest(what, columns); ok {
		return e.WithHint("did you mean (*, %s = %s)? The file's columns are %s", what, phrase.Name(near), phrase.List(columns))
	}
	e = e.WithHint("write (*, %s = …) behind the file's name, with one of its columns %s; * takes the others too", what, phrase.List(columns))
	if m.out.NewEvent && m.out.Contact == nil && m.out.Time == nil {
		e.Hint += ". If the rows are a look-up, such as a catalogue, write WITH (lookup_key = …)"
	}
	return e
}
