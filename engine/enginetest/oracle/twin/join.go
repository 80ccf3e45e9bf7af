package twin

import (
	"fmt"
	"slices"
	"strings"
)

// ForJoins returns the statements after which SQL sees the tables as the language does, so that a statement of Join is one text for both.
func (b *Base) ForJoins() []string {
	return slices.Concat(b.SQL, []string{"CREATE VIEW contacts AS SELECT * FROM c", fmt.Sprint("DELETE FROM e WHERE t > ", Now)})
}

// joinTable is a table of a join, with the names of its columns by their use.
type joinTable struct {
	text    string
	contact string // empty of a look-up
	key     string // k of events and of the look-up; empty of others
	numbers []string
	texts   []string
}

// as gives the table an alias, and puts that before its columns.
func (t joinTable) as(alias string) joinTable {
	qualified := func(columns ...string) (out []string) {
		for _, c := range columns {
			if c != "" {
				c = alias + "." + c
			}
			out = append(out, c)
		}
		return out
	}
	keys := qualified(t.contact, t.key)
	return joinTable{text: t.text + " " + alias, contact: keys[0], key: keys[1], numbers: qualified(t.numbers...), texts: qualified(t.texts...)}
}

// Subselects give their columns the names that other columns of their tables have, since a rewriting could confuse these.

func (b *Base) joinedEvents() joinTable {
	switch b.r.IntN(6) {
	case 0:
		return joinTable{"(SELECT contact AS who, k, v + 1 AS v, 7 AS i FROM e WHERE v <> 2)", "who", "k", []string{"v", "i"}, []string{"k", "who"}}
	case 1:
		return joinTable{"o", "contact", "", []string{"w"}, []string{"species", "id"}}
	}
	return joinTable{"e", "contact", "k", []string{"v"}, []string{"k", "contact"}}
}

func (b *Base) joinedContacts() joinTable {
	where, having := b.pick("", "", " WHERE v > 0", " WHERE k <> 'a'"), b.pick("", "", " HAVING count(*) > 2", " HAVING sum(v) < 3")
	switch b.r.IntN(9) {
	case 0:
		return joinTable{"(SELECT id, j AS i, i AS v, coalesce(s, 'none') AS k FROM contacts WHERE i < 3)", "id", "", []string{"i", "v"}, []string{"k", "id"}}
	case 1:
		return joinTable{"(SELECT id, j, s FROM contacts WHERE id IN (SELECT contact FROM o))", "id", "", []string{"j"}, []string{"s"}}
	case 2:
		return joinTable{"(SELECT DISTINCT contact, 1 AS j FROM e" + where + ")", "contact", "", []string{"j"}, []string{"contact"}}
	case 3, 4:
		return joinTable{"(SELECT contact, count(*) AS i, sum(v) AS v, count(DISTINCT k) AS kinds, max(v * v - v) AS j FROM e" + where + " GROUP BY contact" + having + ")",
			"contact", "", []string{"i", "v", "kinds", "j"}, []string{"contact"}}
	case 5:
		return joinTable{"(SELECT contact AS id, count(w) AS w, min(w) + 1 AS j FROM o GROUP BY 1)", "id", "", []string{"w", "j"}, []string{"id"}}
	}
	return joinTable{"contacts", "id", "", []string{"i", "j"}, []string{"s", "id"}}
}

func (b *Base) joinedLookup() joinTable {
	if b.r.IntN(4) == 0 {
		return joinTable{"(SELECT k, coalesce(n, 0) AS v, x FROM l" + b.pick("", " WHERE n <> 1") + ")", "", "k", []string{"v"}, []string{"x", "k"}}
	}
	return joinTable{"l", "", "k", []string{"n"}, []string{"x", "k"}}
}

// Join makes a SELECT over two to four tables that are joined on the contact or to the look-up. Its rows come in no order, unless it has
// ORDER BY.
func (b *Base) Join() string {
	if b.r.IntN(10) == 0 {
		return b.semiJoin()
	}
	tables := []joinTable{b.joinedContacts().as("t0")}
	eventsAt := b.r.IntN(4) - 1
	if eventsAt <= 0 {
		tables[0] = b.joinedEvents().as("t0")
	}
	from := tables[0].text
	var where []string
	for n := 1; n == 1 || n < 4 && b.r.IntN(3) == 0; n++ {
		next, link := b.nextJoined(tables, n == eventsAt)
		tables = append(tables, next)
		if b.r.IntN(4) == 0 {
			link += " AND " + b.joinedTest(tables[b.r.IntN(2)*n:])
		}
		kind := b.pick(" JOIN ", " JOIN ", " LEFT JOIN ", " LEFT JOIN ", " CROSS JOIN ")
		from += kind + next.text
		if kind == " CROSS JOIN " {
			where = append(where, link)
		} else {
			from += " ON " + link
		}
	}
	if b.r.IntN(2) == 0 {
		where = append(where, b.joinedTest(tables))
	}
	if len(where) > 0 {
		from += " WHERE " + strings.Join(where, " AND ")
	}
	return b.selectOver(from, tables)
}

// semiJoin makes a SELECT whose subquery reads a name of WITH, and names the row.
func (b *Base) semiJoin() string {
	named, row := b.joinedContacts(), b.pick("contacts", "e")
	if named.text == "contacts" {
		named = b.joinedEvents()
	}
	body := named.text
	if !strings.HasPrefix(body, "(") {
		body = "(SELECT * FROM " + body + ")"
	}
	named = named.as("s")
	contact := map[string]string{"contacts": "r.id", "e": "r.contact"}[row]
	linked := " FROM s WHERE " + named.contact + " = " + contact + b.pick("", " AND "+b.joinedTest([]joinTable{named}))
	test := b.pick("", "NOT ") + "EXISTS (SELECT 1" + linked + ")"
	if strings.Contains(body, "GROUP BY") && b.r.IntN(2) == 0 {
		test = "coalesce((SELECT " + b.pick(named.numbers...) + linked + "), 2) > 1"
	}
	return "WITH s AS " + body + " SELECT " + contact + " FROM " + row + " r WHERE " + test
}

// nextJoined returns a further table, and the equation that links it to one before it.
func (b *Base) nextJoined(tables []joinTable, events bool) (next joinTable, link string) {
	alias, partner := fmt.Sprint("t", len(tables)), tables[b.r.IntN(len(tables))]
	if partner.contact == "" {
		partner = tables[0]
	}
	switch {
	case events:
		next = b.joinedEvents().as(alias)
	case partner.key != "" && b.r.IntN(3) == 0:
		next = b.joinedLookup().as(alias)
		return next, partner.key + " = " + next.key
	default:
		next = b.joinedContacts().as(alias)
	}
	return next, b.pick(next.contact+" = "+partner.contact, partner.contact+" = "+next.contact)
}

func (b *Base) joinedNumber(tables []joinTable) string {
	return b.pick(tables[b.r.IntN(len(tables))].numbers...)
}

func (b *Base) joinedText(tables []joinTable) string {
	return b.pick(tables[b.r.IntN(len(tables))].texts...)
}

func (b *Base) joinedTest(tables []joinTable) string {
	x, y, text := b.joinedNumber(tables), b.joinedNumber(tables), b.joinedText(tables)
	return b.pick(x+" > 0", x+" <= "+y, text+" IS NULL", text+" IS NOT NULL", text+" <> 'a'", "("+x+" = 1 OR "+y+" IS NULL)", "coalesce("+x+", 9) > 2")
}

// selectOver makes rows, groups or totals of a FROM, some of them in a subselect.
func (b *Base) selectOver(from string, tables []joinTable) string {
	x, y, text := b.joinedNumber(tables), b.joinedNumber(tables), b.joinedText(tables)
	total := func() string {
		z := b.joinedNumber(tables)
		return b.pick("count(*)", "count("+z+")", "sum("+z+")", "sum("+z+" * 2)", "min("+z+")", "max("+z+")", "count(DISTINCT "+b.joinedText(tables)+")")
	}
	switch b.r.IntN(8) {
	case 0:
		return fmt.Sprintf("SELECT %s, %s + %s FROM %s", text, x, y, from)
	case 1:
		return fmt.Sprintf("SELECT %s AS v, %s AS i, %s AS j FROM %s ORDER BY %[3]s NULLS LAST, 2 DESC NULLS LAST, v NULLS LAST LIMIT 9", text, x, y, from)
	case 2:
		return fmt.Sprintf("SELECT DISTINCT %s, %s FROM %s", text, x, from)
	case 3:
		return fmt.Sprintf("SELECT i, count(*), sum(v) FROM (SELECT %s AS i, %s AS v FROM %s) t WHERE v <> 1 GROUP BY i", text, x, from)
	case 4, 5:
		return fmt.Sprintf("SELECT %s AS one, %s AS other FROM %s", total(), total(), from)
	}
	return fmt.Sprintf("SELECT %s, %s AS total FROM %s GROUP BY %s%s", text, total(), from, b.pick("1", text), b.pick("", " HAVING "+total()+" > 1"))
}
