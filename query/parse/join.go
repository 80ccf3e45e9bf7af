package parse

import (
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/print"
)

// A join is refused. Its hint is made of its own tables and keys, since one that leaves out a key leads to another number.

var joinWords = []string{"JOIN", "INNER", "LEFT", "RIGHT", "FULL", "OUTER", "CROSS", "NATURAL"}

// maxJoinKeys bounds the length of a hint.
const maxJoinKeys = 4

func (p *parser) joinWordAhead(n int) bool {
	return contains(joinWords, strings.ToUpper(p.ahead(n).Value))
}

// noJoin refuses a second table, and says how the two are asked together.
func (p *parser) noJoin(left source) error {
	n := 0
	for p.joinWordAhead(n) || n == 0 && p.punct(",") {
		n++
	}
	if n == 0 {
		return nil
	}
	f, at := syntax(spanOf(p.tok), "there are no joins"), p.joinedTable(n)
	first, firstNamed := p.tableBehind(left.table)
	second, secondNamed := p.tableBehind(identOf(p.ahead(at)))
	if second == contactsTable {
		first, second = second, first
	}
	keys := p.joinKeys(n)
	other := second + sameAsRow(keys)
	switch right := p.ahead(at); {
	case isWord(right, "UNNEST"), isWord(right, "LATERAL"):
		return f.hint("%s", unnestHint(first))
	case right.Type != tokIdent && right.Type != tokQuoted:
		return f.hint("%s", noJoins)
	case second == contactsTable:
		return f.hint("contacts that share a value are counted by GROUP BY, and compared by COUNT OF SAME email (TRUE) > 1")
	case first == contactsTable:
		return f.hint("FROM %s has the attributes of each event's contact, as in contact.id; FROM contacts has DID %[1]s, DID NOT %[1]s, count(%[1]s) and sum(%[1]s.…)", second)
	case first != second:
		return f.hint("FROM %s AS e can ask the other events of each row's contact, as in count(*) FILTER (WHERE DID %s) or DID %[2]s WITHIN 7d AFTER e.time; "+
			"a table such as products is made by CREATE LOOKUP, and its columns are then %s.column", first, other, second)
	case firstNamed || secondNamed || left.inner != nil || isPunct(p.ahead(n), "("):
		return f.hint("FROM %s AS e has the totals of each row's contact: count(%s), sum(%[2]s.…), and for min(time) first(%[2]s).time; "+
			"those of all groups are window functions, as in sum(count(*)) OVER ()", first, other)
	}
	within := ""
	if len(keys) > 0 {
		within = " PER " + keys[0]
	}
	return f.hint("FROM %s AS e can ask all events of each row's contact, as in count(%s) or DID %[2]s WITHIN 7d AFTER e.time; "+
		"which values of a property x go together, by AFFINITY %[1]s.x%[3]s", first, other, within)
}

func unnestHint(table string) string {
	return "each value of a SET is a group in SELECT unnest(tags), count(*) FROM " + table + " GROUP BY 1"
}

// tableBehind returns the table that a name of WITH reads, or else the name as it is written.
func (p *parser) tableBehind(name ast.Ident) (table string, named bool) {
	if s := p.named[name.Name]; s != nil {
		return print.Name(s.From), true
	}
	return print.Name(name), false
}

// joinedTable returns how far ahead the name of the table is that begins after n tokens, or that a subselect there reads.
func (p *parser) joinedTable(n int) int {
	for depth := 0; isPunct(p.ahead(n), "("); n++ {
		for n++; !p.ahead(n).EOF() && (depth != 0 || p.wordAhead(n) != lex.From); n++ {
			depth += p.depthAhead(n)
		}
	}
	if isPunct(p.ahead(n+1), ".") {
		n += 2
	}
	return n
}

// joinKeys returns the columns beside the contact that are the same on both sides, by USING or by a.x = b.x, of the table after n tokens.
func (p *parser) joinKeys(n int) (keys []string) {
	name := func(n int) string { return print.Name(identOf(p.ahead(n))) }
	add := func(key string) {
		if key != contactColumn && key != idColumn && len(keys) < maxJoinKeys && !slices.Contains(keys, key) {
			keys = append(keys, key)
		}
	}
	for depth := 0; !p.ahead(n).EOF() && depth >= 0 && (depth > 0 || !p.joinWordAhead(n) && p.wordAhead(n) != lex.Group); n++ {
		depth += p.depthAhead(n)
		if depth == 0 && isWord(p.ahead(n), "USING") {
			for k := n + 1; isPunct(p.ahead(k), "(") || isPunct(p.ahead(k), ","); k += 2 {
				add(name(k + 1))
			}
			break
		}
		if isPunct(p.ahead(n), ".") && p.ahead(n+2).Value == "=" && isPunct(p.ahead(n+4), ".") && name(n+1) == name(n+5) {
			add(name(n + 1))
		}
	}
	return keys
}

// sameAsRow writes the filter for events that have the keys of the row e.
func sameAsRow(keys []string) string {
	if len(keys) == 0 {
		return ""
	}
	terms := make([]string, len(keys))
	for i, key := range keys {
		terms[i] = key + " = e." + key
	}
	return "[" + strings.Join(terms, " AND ") + "]"
}
