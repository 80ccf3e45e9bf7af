package twin

import (
	"fmt"
	"strconv"
	"strings"
)

// column adds any sub-select of a contact, which it names y, and returns the name of its column.
func (b *Base) column(sql string) string {
	b.subs = append(b.subs, sql)
	return "c.a" + strconv.Itoa(len(b.subs)-1)
}

// past are the events up to the clock under an alias.
func past(alias string) string {
	return fmt.Sprintf("%s.contact = y.id AND %s.t <= %d", alias, alias, Now)
}

// relation is a condition that looks at several events, several contacts, or at what contacts have.
func (b *Base) relation(depth int) Pair {
	switch b.r.IntN(14) {
	case 0, 1, 2:
		return b.sequence()
	case 3, 4:
		return b.without()
	case 5:
		return b.lastOf()
	case 6, 7:
		return b.ranking(depth)
	case 8:
		return b.overall(depth)
	case 9:
		return b.sameAs(depth)
	case 10:
		return b.object()
	case 11:
		return b.statistic()
	case 12:
		return b.own()
	}
	return b.set()
}

// truthOf compares a count with none: EXISTS, as a column's value.
func truthOf(column string, is bool) string {
	if is {
		return column + " > 0"
	}
	return column + " = 0"
}

// filter is the brackets of a selector, whose event SQL calls by the alias; seen are the aliases of events chosen
// before, which the language calls by the same names.
func (b *Base) filter(alias string, seen []string) Pair {
	of := func(sql string) string {
		return strings.NewReplacer("_v", alias+".v", "_k", alias+".k", "_p", alias+".p").Replace(sql)
	}
	test := func(muster string) Pair { return Pair{"[" + of0(muster) + "]", " AND (" + of(muster) + ")"} }
	switch b.r.IntN(5) {
	case 0:
		return Pair{}
	case 1:
		return test(b.pick("_v > 1", "_v IS NULL", "_k = 'a'", "_k IN ('a', 'b', NULL)", "NOT _v <= 2", "_v > 0 AND _k <> 'b'"))
	case 2:
		look := b.pick("x = 'a'", "n > 1", "x IS NULL", "n <> 2")
		name, rest, _ := strings.Cut(look, " ")
		return Pair{"[l." + look + "]", " AND (SELECT l." + name + " FROM l WHERE l.k = " + alias + ".k) " + rest}
	case 3:
		not := b.pick("", "NOT ")
		return Pair{"[k " + not + "IN LIST ls]", " AND " + alias + ".k " + not + "IN (SELECT ls.v FROM ls)"}
	}
	if len(seen) == 0 {
		return test("_v >= 0")
	}
	s, op, f := b.pick(seen...), b.pick(" = ", " = ", " <> ", " < "), b.pick("v", "v", "k")
	return Pair{"[" + f + op + s + "." + f + "]", " AND " + alias + "." + f + op + s + "." + f}
}

// of0 is a condition on an event as the language writes it.
func of0(s string) string { return strings.ReplaceAll(s, "_", "") }

// step is what SQL knows of a step.
type step struct {
	not, next bool
	within    int64 // ms; −1 without
	filter    string
}

// sequence is a self-join with one event for each positive step.
func (b *Base) sequence() Pair {
	not := b.pick("", "", "NOT ")
	text, seen := "DID "+not+"SEQUENCE (", []string(nil)
	var list []step
	for i := range 1 + b.r.IntN(4) {
		s := step{within: -1}
		if i > 0 {
			form := b.pick(" THEN ", " THEN ", " THEN NOT ", " THEN NEXT ")
			s.not, s.next = form == " THEN NOT ", form == " THEN NEXT "
			text += form
		}
		as := "p" + strconv.Itoa(i)
		f := b.filter(as, seen)
		text, s.filter = text+"e"+f.Muster, f.SQL
		if !s.not {
			text, seen = text+" AS "+as, append(seen, as)
		}
		if i > 0 && b.r.IntN(2) == 0 {
			s.within = int64(b.r.IntN(4)) * 3600_000
			text += fmt.Sprintf(" WITHIN %dh", s.within/3600_000)
		}
		list = append(list, s)
	}
	text += ")"
	spanning := ""
	if b.r.IntN(3) == 0 {
		h := b.r.IntN(4)
		text += fmt.Sprintf(" SPANNING %dh", h)
		spanning = fmt.Sprintf(" AND %s.t - p0.t <= %d", seen[len(seen)-1], h*3600_000)
	}
	window := ""
	if b.r.IntN(3) == 0 {
		h := 1 + b.r.IntN(4)
		text += fmt.Sprintf(" WITHIN %dh", h)
		window = fmt.Sprintf(".t > %d", Now-int64(h)*3600_000)
	}
	return Pair{text, truthOf(b.column(joined(list, window)+spanning+")"), not == "")}
}

// joined is the sub-select that counts the choices, without its last bracket.
func joined(list []step, window string) string {
	var from, where []string
	last := 0
	for i, s := range list {
		as := "p" + strconv.Itoa(i)
		if s.not {
			where = append(where, absent(list, i, last))
			continue
		}
		from, where = append(from, "e AS "+as), append(where, past(as)+s.filter)
		if window != "" {
			where = append(where, as+window)
		}
		if i > 0 {
			where = append(where, following(list, i, last))
		}
		last = i
	}
	return "(SELECT count(*) FROM " + strings.Join(from, ", ") + " WHERE " + strings.Join(where, " AND ")
}

// following says that step i's event comes after that of the positive step before.
func following(list []step, i, last int) string {
	as, before := "p"+strconv.Itoa(i), "p"+strconv.Itoa(last)
	text := as + ".t >= " + before + ".t"
	for k := range i {
		if !list[k].not {
			text += fmt.Sprintf(" AND %s.n <> p%d.n", as, k)
		}
	}
	if list[i].within >= 0 {
		text += fmt.Sprintf(" AND %s.t - %s.t <= %d", as, before, list[i].within)
	}
	if list[i].next {
		after := func(a, b string) string {
			return fmt.Sprintf("(%s.t > %s.t OR %s.t = %s.t AND %s.n > %s.n)", a, b, a, b, a, b)
		}
		text += " AND " + after(as, before) + " AND NOT EXISTS (SELECT 1 FROM e AS z WHERE z.contact = " + as + ".contact AND " + after("z", before) + " AND " + after(as, "z") + ")"
	}
	return text
}

// absent says that step i has no event among those that are not chosen.
func absent(list []step, i, last int) string {
	as, before := "p"+strconv.Itoa(i), "p"+strconv.Itoa(last)
	text := fmt.Sprintf("NOT EXISTS (SELECT 1 FROM e AS %s WHERE %s.contact = %s.contact AND %s.t <= %d AND %s.t >= %s.t%s", as, as, before, as, Now, as, before, list[i].filter)
	next := -1
	for k := range list {
		if list[k].not {
			continue
		}
		text += fmt.Sprintf(" AND %s.n <> p%d.n", as, k)
		if k > i && next < 0 {
			next = k
		}
	}
	if next >= 0 {
		text += fmt.Sprintf(" AND %s.t <= p%d.t", as, next)
	}
	if list[i].within < 0 {
		return text + ")"
	}
	text += fmt.Sprintf(" AND %s.t - %s.t <= %d)", as, before, list[i].within)
	if next < 0 {
		text += fmt.Sprintf(" AND %s.t + %d <= %d", before, list[i].within, Now)
	}
	return text
}

// without is NOT EXISTS within a count.
func (b *Base) without() Pair {
	w, other := b.window(), b.filter("q", []string{"x"})
	_, win, _ := strings.Cut(w.Muster, "]")
	filter := strings.TrimSuffix(w.Muster, win)
	if !strings.HasSuffix(filter, "]") {
		filter, win = "", w.Muster
	}
	count := b.sub("count(*)", w.SQL+fmt.Sprintf(" AND NOT EXISTS (SELECT 1 FROM e AS q WHERE q.contact = x.contact AND q.n <> x.n AND q.t <= %d%s)", Now, other.SQL))
	if b.r.IntN(3) == 0 {
		return Pair{"DID NOT e" + filter + " AS x" + win + " WITHOUT e" + other.Muster, count + " = 0"}
	}
	n := 1 + b.r.IntN(3)
	return Pair{fmt.Sprintf("DID e%s AT LEAST %d TIMES AS x%s WITHOUT e%s", filter, n, win, other.Muster), fmt.Sprintf("%s >= %d", count, n)}
}

// lastOf numbers the events from the last one back.
func (b *Base) lastOf() Pair {
	of, sel := b.filter("x", nil), b.filter("q", nil)
	n, on, not := 1+b.r.IntN(4), b.pick("v", "k"), b.pick("", "NOT ")
	rows := fmt.Sprintf("(SELECT x.*, row_number() OVER (PARTITION BY x.contact ORDER BY x.t DESC, x.n DESC) AS r FROM e AS x WHERE x.t <= %d%s) AS w WHERE w.contact = y.id AND w.r <= %d", Now, of.SQL, n)
	all := b.column("(SELECT count(*) FROM " + rows + ")")
	some := b.column("(SELECT count(*) FROM " + rows + fmt.Sprintf(" AND EXISTS (SELECT 1 FROM e AS q WHERE q.contact = w.contact AND q.t <= %d AND q.%s = w.%s%s))", Now, on, on, sel.SQL))
	k := 1 + b.r.IntN(n)
	mode := b.pick("ANY", "NONE", "ALL", fmt.Sprintf("AT LEAST %d", k))
	is := map[string]string{"ANY": some + " > 0", "NONE": some + " = 0", "ALL": some + " = " + all}[mode]
	if is == "" {
		is = fmt.Sprintf("%s >= %d", some, k)
	}
	return Pair{fmt.Sprintf("DID %se%s FOR %s OF LAST %d e%s ON %s", not, sel.Muster, mode, n, of.Muster, on), "(" + all + " > 0 AND " + not + "(" + is + "))"}
}

// population is a number and a condition among all contacts: its rows in SQL are the id, the number v, its rank r in
// the order given, and the size n.
func (b *Base) population(depth int, order string) (x, among, rows string) {
	outer := b.subs
	b.subs = nil
	num := b.field(place{}, "num")
	if b.r.IntN(2) == 0 {
		num = b.eventNumber()
	}
	where := ""
	if b.r.IntN(2) == 0 {
		cond := b.cond(place{}, max(depth-2, 1))
		among, where = " AMONG ("+cond.Muster+")", " AND ("+cond.SQL+")"
	}
	rows = fmt.Sprintf("(SELECT c.id AS id, %[1]s AS v, row_number() OVER (ORDER BY %[1]s%[2]s, c.id) AS r, count(*) OVER () AS n FROM %[3]s WHERE %[1]s IS NOT NULL%[4]s) AS w",
		num.SQL, order, b.contacts(), where)
	b.subs = outer
	return num.Muster, among, rows
}

// ranking is TOP, BOTTOM or ntile by row_number.
func (b *Base) ranking(depth int) Pair {
	if b.relative {
		return b.object()
	}
	b.relative = true
	defer func() { b.relative = false }()
	end := b.pick("TOP", "BOTTOM")
	x, among, rows := b.population(depth, map[string]string{"TOP": " DESC", "BOTTOM": ""}[end])
	of := func(what string) string { return b.column("(SELECT " + what + " FROM " + rows + " WHERE w.id = y.id)") }
	n := 1 + b.r.IntN(12)
	switch b.r.IntN(3) {
	case 0:
		return Pair{fmt.Sprintf("IN %s %d BY %s%s", end, n, x, among), fmt.Sprintf("COALESCE(%s <= %d, 1 = 0)", of("w.r"), n)}
	case 1:
		return Pair{fmt.Sprintf("IN %s %d PERCENT BY %s%s", end, n, x, among), fmt.Sprintf("COALESCE(%s, 0) > 0", of(fmt.Sprintf("CASE WHEN (w.r - 1) * 100 < w.n * %d THEN 1 ELSE 0 END", n)))}
	}
	// the first n % parts parts have one more; SQL's NTILE counts by the same order
	desc := map[string]string{"TOP": " DESC", "BOTTOM": ""}[end]
	parts, k := 1+b.r.IntN(5), 1+b.r.IntN(5)
	tiles := "(SELECT w.id, ntile(" + strconv.Itoa(parts) + ") OVER (ORDER BY w.r) AS part FROM " + rows + ") AS t"
	return Pair{fmt.Sprintf("ntile(%d, %s%s%s) = %d", parts, x, desc, among, k), b.column("(SELECT t.part FROM "+tiles+" WHERE t.id = y.id)") + " = " + strconv.Itoa(k)}
}

// overall compares a number with one of the population's.
func (b *Base) overall(depth int) Pair {
	if b.relative {
		return b.object()
	}
	b.relative = true
	defer func() { b.relative = false }()
	x, among, rows := b.population(depth, "")
	i, op := b.field(place{}, "num"), b.op()
	ask := func(fn, what string) Pair {
		return Pair{i.Muster + op + "POPULATION(" + fn + ", " + x + among + ")", i.SQL + op + b.column("(SELECT "+what+" FROM "+rows+")")}
	}
	switch b.r.IntN(4) {
	case 0:
		fn := b.pick("sum", "min", "max", "count")
		return ask(fn, fn+"(w.v)")
	case 1:
		n, sum := b.column("(SELECT count(*) FROM "+rows+")"), b.column("(SELECT sum(w.v) FROM "+rows+")")
		return Pair{i.Muster + op + "POPULATION(avg, " + x + among + ")", "(" + i.SQL + ") * " + n + op + sum}
	}
	p := b.r.IntN(99) + 1
	fn := "p" + strconv.Itoa(p)
	if b.r.IntN(3) == 0 {
		p, fn = 50, "median"
	}
	// the least rank that is p percent of all
	return ask(fn, fmt.Sprintf("min(CASE WHEN w.r * 100 >= w.n * %d THEN w.v END)", p))
}

// sameAs asks the contacts with the same text.
func (b *Base) sameAs(depth int) Pair {
	outer := b.subs
	b.subs = nil
	cond := b.cond(place{}, max(depth-2, 1))
	from := b.contacts()
	b.subs = outer
	all := b.column("(SELECT count(*) FROM c AS o WHERE o.s = y.s)")
	held := b.column("(SELECT count(*) FROM " + from + " WHERE c.s = y.s AND (" + cond.SQL + "))")
	text := " OF SAME s (" + cond.Muster + ")"
	switch b.r.IntN(4) {
	case 0:
		return Pair{"ANY" + text, held + " > 0"}
	case 1:
		return Pair{"NONE" + text, "(c.s IS NOT NULL AND " + held + " = 0)"}
	case 2:
		return Pair{"ALL" + text, "(c.s IS NOT NULL AND " + held + " = " + all + ")"}
	}
	op, n := b.op(), strconv.Itoa(b.r.IntN(5))
	return Pair{"COUNT" + text + op + n, "(c.s IS NOT NULL AND " + held + op + n + ")"}
}

// object asks what contacts have.
func (b *Base) object() Pair {
	f := b.pick("", "species = 'a'", "w > 1", "w IS NULL OR species <> 'a'")
	m, q := "", ""
	if f != "" {
		m, q = "["+f+"]", " AND ("+f+")"
	}
	of := func(what string) string {
		return b.column("(SELECT " + what + " FROM o WHERE o.contact = y.id" + q + ")")
	}
	switch b.r.IntN(4) {
	case 0:
		return Pair{"HAS NO o" + m, of("count(*)") + " = 0"}
	case 1:
		fn := b.pick("sum", "min", "max")
		return Pair{fn + "(o" + m + ".w) > 1", of(fn+"(o.w)") + " > 1"}
	case 2:
		return Pair{"count(o" + m + ") = 1", of("count(*)") + " = 1"}
	}
	return Pair{"HAS o" + m, of("count(*)") + " > 0"}
}

// statistic is what goes by the order of one contact's values.
func (b *Base) statistic() Pair {
	w := b.window()
	filter, win, cut := strings.Cut(w.Muster, "]")
	if cut {
		filter += "]"
	} else {
		filter, win = "", w.Muster
	}
	n, op := 1+b.r.IntN(3), b.op()
	known := w.SQL + " AND x.v IS NOT NULL"
	switch b.r.IntN(5) {
	case 0:
		return Pair{fmt.Sprintf("largest(e%s.v%s, %d)%s1", filter, win, n, op), b.sub("x.v", fmt.Sprintf("%s ORDER BY x.v DESC LIMIT 1 OFFSET %d", known, n-1)) + op + "1"}
	case 1:
		return Pair{fmt.Sprintf("smallest(e%s.v%s, %d)%s1", filter, win, n, op), b.sub("x.v", fmt.Sprintf("%s ORDER BY x.v LIMIT 1 OFFSET %d", known, n-1)) + op + "1"}
	case 2:
		return Pair{"mode(e" + filter + ".v" + win + ")" + op + "1", b.sub("x.v", known+" GROUP BY x.v ORDER BY count(*) DESC, x.v LIMIT 1") + op + "1"}
	case 3:
		length := fmt.Sprintf("NULLIF(%s - 1, 0) * 3600000", b.sub("NULLIF(count(*), 0)", w.SQL))
		return Pair{"gap(e" + filter + win + ")" + op + "1h", b.sub("max(x.t) - min(x.t)", w.SQL) + op + length}
	}
	f := b.pick("v > 1", "k = 'a'")
	part := b.sub("sum(CASE WHEN x."+f+" THEN 1 ELSE 0 END)", fmt.Sprintf(" AND x.t <= %d", Now))
	return Pair{"share(e[" + f + "])" + op + "0.5", "2 * " + part + op + b.sub("count(*)", fmt.Sprintf(" AND x.t <= %d", Now))}
}

// own is a window of the contact's own, or one of several each of which must hold.
func (b *Base) own() Pair {
	h := 1 + b.r.IntN(3)
	if b.r.IntN(3) == 0 {
		var each []string
		n := 1 + b.r.IntN(3)
		for i := range n {
			each = append(each, b.sub("count(*)", fmt.Sprintf(" AND x.t > %d AND x.t <= %d", Now-int64(h*(i+1))*3600_000, Now-int64(h*i)*3600_000))+" > 0")
		}
		return Pair{fmt.Sprintf("DID e IN EACH OF LAST %d PERIODS OF %dh", n, h), "(" + strings.Join(each, " AND ") + ")"}
	}
	f := b.pick("v > 1", "k = 'a'", "v IS NOT NULL")
	from := fmt.Sprintf(" FROM e AS f WHERE f.contact = y.id AND f.t <= %d AND f.%s", Now, f)
	pick, fn := b.pick("first", "last"), "min"
	if pick == "last" {
		fn = "max"
	}
	anchor := fmt.Sprintf("%s(e[%s]).time", pick, f)
	at := "(SELECT " + fn + "(f.t)" + from + ")"
	ms := h * 3600_000
	if b.r.IntN(2) == 0 {
		return Pair{fmt.Sprintf("DID e WITHIN %dh AFTER %s", h, anchor), b.sub("count(*)", fmt.Sprintf(" AND x.t <= %d AND x.t > %s AND x.t <= %s + %d", Now, at, at, ms)) + " > 0"}
	}
	return Pair{fmt.Sprintf("DID e WITHIN %dh BEFORE %s", h, anchor), b.sub("count(*)", fmt.Sprintf(" AND x.t <= %d AND x.t < %s AND x.t >= %s - %d", Now, at, at, ms)) + " > 0"}
}

// set is a list, or a part of a waterfall, which is a CASE.
func (b *Base) set() Pair {
	if b.r.IntN(2) == 0 {
		not := b.pick("", "NOT ")
		return Pair{"s " + not + "IN LIST ls", "c.s " + not + "IN (SELECT ls.v FROM ls)"}
	}
	i := b.r.IntN(len(parts))
	return Pair{"IN SEGMENT w." + parts[i].name, partCase + " = " + strconv.Itoa(i)}
}

// setGroups counts the contacts of each part.
func (b *Base) setGroups() Pair {
	cond := b.cond(place{}, 2)
	var names []string
	for i, p := range parts {
		names = append(names, fmt.Sprintf("SELECT %d AS i, '%s' AS name", i, p.name))
	}
	return Pair{
		"SELECT segment, count(*), sum(i) FROM contacts WHERE " + cond.Muster + " GROUP BY WATERFALL w",
		"SELECT g.name, count(z.id), sum(z.i) FROM (" + strings.Join(names, " UNION ALL ") + ") AS g LEFT JOIN (SELECT c.*, " + partCase + " AS part FROM " +
			b.contacts() + " WHERE " + cond.SQL + ") AS z ON z.part = g.i GROUP BY g.i, g.name ORDER BY g.i",
	}
}

// parts are those of the waterfall w.
var parts = []struct{ name, cond string }{{"high", "i > 2"}, {"b", "b"}, {"text", "s IN ('a', 'ab')"}, {"rest", ""}}

// partCase is the number of the contact's part.
var partCase = "CASE WHEN c.i > 2 THEN 0 WHEN c.b THEN 1 WHEN c.s IN ('a', 'ab') THEN 2 ELSE 3 END"
