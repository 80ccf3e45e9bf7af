package api

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/oracle/twin"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/testseed"
)

// sqlColumn is a column as a statement can name it. All are whole numbers or texts, which SQLite treats as Muster does.
type sqlColumn struct {
	name string
	text bool
}

type sqlTable struct {
	name    string
	columns []sqlColumn
}

var sqlTables = []sqlTable{
	{"contacts", []sqlColumn{{"id", true}, {"age", false}, {"plan", true}, {"email", true}}},
	{"buy", []sqlColumn{{"contact", true}, {"sku", true}, {"amount", false}}},
	{"visit", []sqlColumn{{"contact", true}, {"page", true}, {"secs", false}}},
	{"products", []sqlColumn{{"sku", true}, {"price", false}, {"kind", true}}},
	{"banned", []sqlColumn{{"value", true}}},
}

// sqlTexts are the values of all columns of texts, so that any two of them join.
var sqlTexts = []string{"'a'", "'b'", "'c'", "'d'", "'e'", "'f'", "'g'"}

func oneOf[T any](r *rand.Rand, all ...T) T { return all[r.IntN(len(all))] }

// randomShop returns the statements that fill a base, and those that fill SQLite alike. The e-mail addresses come of secrets alone.
func randomShop(r, secrets *rand.Rand) (muster, sqlite []string) {
	text := func(r *rand.Rand) string { return oneOf(r, append([]string{"NULL"}, sqlTexts...)...) }
	number := func() string { return oneOf(r, "NULL", "-1", "0", "1", "2", "2", "3", "5") }
	muster = []string{
		"CREATE ATTRIBUTE age INT", "CREATE ATTRIBUTE plan TEXT", "CREATE ATTRIBUTE email TEXT", "CREATE EVENT buy (sku TEXT, amount INT)",
		"CREATE EVENT visit (page TEXT, secs INT)", "CREATE LOOKUP products (price INT, kind TEXT) KEY sku", "CREATE LIST banned ('b', 'e', 'z')",
	}
	sqlite = []string{
		"CREATE TABLE contacts (id, age, plan, email)", "CREATE TABLE buy (contact, sku, amount)", "CREATE TABLE visit (contact, page, secs)",
		"CREATE TABLE products (sku, price, kind)", "CREATE TABLE banned (value)", "INSERT INTO banned VALUES ('b'), ('e'), ('z')",
	}
	add := func(format, table string, values ...any) {
		muster = append(muster, fmt.Sprintf(format, values...))
		sqlite = append(sqlite, fmt.Sprintf("INSERT INTO "+table+" VALUES (%s"+strings.Repeat(", %s", len(values)-1)+")", values...))
	}
	for _, id := range sqlTexts {
		add("UPSERT CONTACT %s SET age = %s, plan = %s, email = %s", "contacts", id, number(), text(r), text(secrets))
		for range r.IntN(4) {
			add("TRACK buy FOR %s (sku = %s, amount = %s)", "buy", id, text(r), number())
		}
		for range r.IntN(3) {
			add("TRACK visit FOR %s (page = %s, secs = %s)", "visit", id, text(r), number())
		}
		if r.IntN(3) > 0 {
			add("UPSERT LOOKUP products %s (price = %s, kind = %s)", "products", id, number(), text(r))
		}
	}
	return muster, sqlite
}

// sqlWriter writes random SELECTs whose rows do not depend on the order in which an engine works.
type sqlWriter struct {
	*rand.Rand
	tables []sqlTable // of the base, then the names of WITH
	names  int        // given so far
}

func (w *sqlWriter) sometimes(oneIn int) bool { return w.IntN(oneIn) == 0 }

func (w *sqlWriter) newName(prefix string) string {
	w.names++
	return fmt.Sprint(prefix, w.names)
}

func (w *sqlWriter) kinds() []bool {
	kinds := make([]bool, 1+w.IntN(3))
	for i := range kinds {
		kinds[i] = w.sometimes(2)
	}
	return kinds
}

func (w *sqlWriter) statement(tables []sqlTable) (text string, ordered bool) {
	w.tables = slices.Clone(tables)
	w.names = 0
	var with []string
	for w.sometimes(4) {
		query, columns := w.query(w.kinds(), nil, 1)
		name := w.newName("w")
		with = append(with, name+" AS ("+query+")")
		w.tables = append(w.tables, sqlTable{name, columns}, sqlTable{name, columns})
	}
	text, columns := w.unordered(w.kinds(), nil, 1+w.IntN(2))
	ordered = w.sometimes(2)
	if ordered {
		text += w.orderAndLimit(columns)
	}
	if len(with) > 0 {
		text = "WITH " + strings.Join(with, ", ") + " " + text
	}
	return text, ordered
}

// query writes a SELECT with a column for each of kinds, which is true for a text. outer are the columns of the rows around it.
func (w *sqlWriter) query(kinds []bool, outer []sqlColumn, depth int) (string, []sqlColumn) {
	text, columns := w.unordered(kinds, outer, depth)
	if w.sometimes(4) {
		text += w.orderAndLimit(columns)
	}
	return text, columns
}

func (w *sqlWriter) orderAndLimit(columns []sqlColumn) string {
	var terms []string
	for _, i := range w.Perm(len(columns)) {
		terms = append(terms, oneOf(w.Rand, columns[i].name, fmt.Sprint(i+1))+w.direction())
	}
	return " ORDER BY " + strings.Join(terms, ", ") + oneOf(w.Rand, "", " LIMIT 0", " LIMIT 1", " LIMIT 4", " LIMIT 7", " LIMIT 3 OFFSET 2")
}

func (w *sqlWriter) direction() string {
	return oneOf(w.Rand, "", " DESC") + oneOf(w.Rand, " NULLS LAST", " NULLS LAST", " NULLS FIRST")
}

func (w *sqlWriter) unordered(kinds []bool, outer []sqlColumn, depth int) (string, []sqlColumn) {
	text, columns := w.selection(kinds, outer, depth)
	if depth > 0 && w.sometimes(6) {
		right, _ := w.selection(kinds, outer, depth-1)
		text += oneOf(w.Rand, " UNION ", " UNION ALL ", " INTERSECT ", " EXCEPT ") + right
	}
	return text, columns
}

func (w *sqlWriter) selection(kinds []bool, outer []sqlColumn, depth int) (string, []sqlColumn) {
	from, own := w.from(outer, depth)
	visible := slices.Concat(own, outer)
	var conditions []string
	if len(outer) > 0 && !w.sometimes(4) {
		conditions = append(conditions, w.equality(own, outer))
	}
	if w.sometimes(2) {
		conditions = append(conditions, w.condition(visible, depth))
	}
	if len(conditions) > 0 {
		from += " WHERE " + strings.Join(conditions, " AND ")
	}
	var totals []sqlColumn
	if w.sometimes(3) {
		var clauses string
		clauses, own, totals = w.groups(own)
		from += clauses
		visible = slices.Concat(own, totals)
		if len(own) > 0 && w.sometimes(2) {
			from += " HAVING " + oneOf(w.Rand, w.condition(visible, depth), strings.Replace(totals[1].name, "sum", "avg", 1)+" > 1.5")
		}
	}
	items := make([]string, len(kinds))
	columns := make([]sqlColumn, len(kinds))
	for i, text := range kinds {
		value := w.value(text, visible, depth)
		switch {
		case i == 0 && len(own) == 0: // without an aggregate there would be no group
			value = "count(*)"
			if text {
				value = totals[len(totals)-1].name
			}
		case w.sometimes(10):
			value = w.window(text, slices.Concat(own, totals))
		}
		columns[i] = sqlColumn{w.newName("x"), text}
		items[i] = value + " AS " + columns[i].name
	}
	// DISTINCT (x) would be Muster's aggregate.
	if w.sometimes(5) && items[0][0] != '(' {
		items[0] = "DISTINCT " + items[0]
	}
	return "SELECT " + strings.Join(items, ", ") + " FROM " + from, columns
}

// groups writes GROUP BY, and returns its terms and some aggregates. The second is a sum, and the last a text.
func (w *sqlWriter) groups(rows []sqlColumn) (clause string, terms, totals []sqlColumn) {
	var names []string
	for range w.IntN(3) {
		term := oneOf(w.Rand, rows...)
		if !term.text && w.sometimes(3) {
			term.name = "abs(" + term.name + ")"
		}
		terms = append(terms, term)
		names = append(names, term.name)
	}
	if len(names) > 0 {
		clause = " GROUP BY " + strings.Join(names, ", ")
	}
	totals = []sqlColumn{
		{"count(*)", false},
		{"sum(" + w.column(false, rows) + ")", false},
		{"count(" + oneOf(w.Rand, "", "DISTINCT ") + oneOf(w.Rand, rows...).name + ")", false},
		{"count(*) FILTER (WHERE " + w.condition(rows, 0) + ")", false},
		{"min(" + w.value(false, rows, 0) + ")", false},
		{"max(" + w.column(true, rows) + ")", true},
	}
	return clause, terms, totals
}

func (w *sqlWriter) window(text bool, rows []sqlColumn) string {
	function := oneOf(w.Rand, "min(", "max(") + w.column(text, rows) + ")"
	if !text {
		function = oneOf(w.Rand, function, "rank()", "dense_rank()", "count(*)", "sum("+w.column(false, rows)+")")
	}
	partition := oneOf(w.Rand, "", "PARTITION BY "+oneOf(w.Rand, rows...).name+" ")
	return function + " OVER (" + partition + oneOf(w.Rand, "", "ORDER BY "+oneOf(w.Rand, rows...).name+w.direction()) + ")"
}

func (w *sqlWriter) from(outer []sqlColumn, depth int) (string, []sqlColumn) {
	text, columns := w.table(outer, depth)
	for joins := 0; joins < depth && w.sometimes(2); joins++ {
		right, more := w.table(outer, depth)
		kind := oneOf(w.Rand, " JOIN ", " JOIN ", " LEFT JOIN ", " LEFT JOIN ", " RIGHT JOIN ", " FULL JOIN ", " CROSS JOIN ")
		text += kind + right
		if kind != " CROSS JOIN " {
			other := w.condition(slices.Concat(columns, more, outer), w.IntN(depth))
			equal := w.equality(columns, more)
			text += " ON " + oneOf(w.Rand, equal, equal, equal+" AND "+other, other)
		}
		columns = append(columns, more...)
	}
	return text, columns
}

func (w *sqlWriter) table(outer []sqlColumn, depth int) (string, []sqlColumn) {
	t := oneOf(w.Rand, w.tables...)
	if depth > 0 && w.sometimes(3) {
		t.name, t.columns = w.query(w.kinds(), oneOf(w.Rand, nil, nil, outer), depth-1)
		t.name = "(" + t.name + ")"
	}
	alias := w.newName("t")
	var columns []sqlColumn
	for _, c := range t.columns {
		columns = append(columns, sqlColumn{alias + "." + c.name, c.text})
	}
	return t.name + " " + alias, columns
}

// equality compares a column of each side. Half of the time those are the first ones, which in the tables of the base are the keys.
func (w *sqlWriter) equality(left, right []sqlColumn) string {
	if left[0].text == right[0].text && w.sometimes(2) {
		return left[0].name + " = " + right[0].name
	}
	c := oneOf(w.Rand, left...)
	return c.name + " = " + w.column(c.text, right)
}

// column returns a column of a kind, if need be by converting one of the other.
func (w *sqlWriter) column(text bool, rows []sqlColumn) string {
	fitting := slices.DeleteFunc(slices.Clone(rows), func(c sqlColumn) bool { return c.text != text })
	switch {
	case len(fitting) > 0:
		return oneOf(w.Rand, fitting...).name
	case text:
		return "CAST(" + rows[0].name + " AS TEXT)"
	}
	return "length(" + rows[0].name + ")"
}

func (w *sqlWriter) constant(text bool) string {
	if text {
		return oneOf(w.Rand, sqlTexts...)
	}
	return fmt.Sprint(w.IntN(4))
}

// plain returns the columns that a subquery may name, which aggregates and calculated terms are not.
func plain(rows []sqlColumn) []sqlColumn {
	return slices.DeleteFunc(slices.Clone(rows), func(c sqlColumn) bool { return strings.Contains(c.name, "(") })
}

func (w *sqlWriter) subquery(text bool, rows []sqlColumn, depth int) (string, []sqlColumn) {
	return w.unordered([]bool{text}, oneOf(w.Rand, nil, plain(rows)), depth-1)
}

func (w *sqlWriter) value(text bool, rows []sqlColumn, depth int) string {
	column := w.column(text, rows)
	switch choice := w.IntN(16); {
	case choice == 0:
		return "coalesce(" + column + ", " + w.constant(text) + ")"
	case choice == 1:
		return "CASE WHEN " + w.condition(rows, depth) + " THEN " + column + " ELSE " + w.constant(text) + " END"
	case choice == 2 && !text:
		return "(" + column + oneOf(w.Rand, " + ", " - ", " * ") + w.value(false, rows, depth) + ")"
	case choice == 3:
		return "nullif(" + column + ", " + w.constant(text) + ")"
	case choice == 4 && depth > 0:
		query, columns := w.subquery(text, rows, depth)
		return "(" + query + " ORDER BY " + columns[0].name + w.direction() + " LIMIT 1)"
	case choice == 5 && depth > 0:
		table, own := w.table(nil, depth-1)
		if outer := plain(rows); len(outer) > 0 && w.sometimes(2) {
			table += " WHERE " + w.equality(own, outer)
		}
		if text {
			return "(SELECT max(" + w.column(true, own) + ") FROM " + table + ")"
		}
		return "(SELECT " + oneOf(w.Rand, "count(*)", "sum("+w.column(false, own)+")") + " FROM " + table + ")"
	}
	return column
}

func (w *sqlWriter) condition(rows []sqlColumn, depth int) string {
	text := oneOf(w.Rand, rows...).text
	left := w.value(text, rows, 0)
	not := oneOf(w.Rand, "", " NOT")
	switch choice := w.IntN(12); {
	case choice == 0:
		return left + " IS" + not + " NULL"
	case choice == 1:
		return "(" + w.condition(rows, depth) + oneOf(w.Rand, " OR ", " AND ") + w.condition(rows, 0) + ")"
	case choice == 2:
		return "NOT (" + w.condition(rows, depth) + ")"
	case choice == 3:
		return left + not + " IN (" + w.constant(text) + ", " + w.constant(text) + ")"
	case choice <= 5 && depth > 0:
		query, _ := w.subquery(text, rows, depth)
		return left + not + " IN (" + query + ")"
	case choice == 6 && depth > 0:
		query, _ := w.subquery(text, rows, depth)
		return not + " EXISTS (" + query + ")"
	case choice == 7 && depth > 0 && !text:
		table, own := w.table(nil, 0)
		return left + " > (SELECT avg(" + w.column(false, own) + ") FROM " + table + ")"
	}
	return left + oneOf(w.Rand, " = ", " <> ", " < ", " >= ") + oneOf(w.Rand, w.constant(text), w.value(text, rows, depth))
}

func shopAfter(t *testing.T, statements []string) *Session {
	t.Helper()
	s := openService(t)
	for _, text := range statements {
		mustDo(t, s, text)
	}
	return s
}

func TestRandomSelectsAgainstSQLite(t *testing.T) {
	twin.NeedSQLite(t)
	t.Parallel()
	r := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	muster, sqlite := randomShop(r, r)
	s := shopAfter(t, muster)
	db := twin.OpenSQLite(t, sqlite)
	defer func() { _ = db.Close() }()
	sch, err := s.Schema("shop")
	if err != nil {
		t.Fatal(err)
	}
	statements := 1500
	if testing.Short() {
		statements = 200
	}
	w := &sqlWriter{Rand: r}
	var withOperators, withRows, failures int
	for i := 0; i < statements && failures < 10; i++ {
		text, ordered := w.statement(sqlTables)
		got, err := do(s, text)
		if err != nil {
			failures++
			t.Errorf("%s\n%v", text, err)
			continue
		}
		var want []string
		for _, row := range twin.AskSQLite(t, db, text) {
			want = append(want, strings.ReplaceAll(strings.Join(row, " | "), "NULL", "null"))
		}
		if !ordered {
			slices.Sort(got.Rows)
			slices.Sort(want)
		}
		stmt, _ := parse.Statement(text)
		_, refusal := bind.Query(stmt, sch, bind.Options{Tables: s.node.Tables(sch)})
		if !slices.Equal(got.Rows, want) {
			failures++
			t.Errorf("%s\none plan: %v\n got %q\nwant %q", text, refusal == nil, got.Rows, want)
		}
		if refusal != nil {
			withOperators++
		}
		if len(want) > 0 {
			withRows++
		}
	}
	t.Logf("of %d statements %d needed operators, and %d had rows", statements, withOperators, withRows)
	if withOperators < statements/2 || withRows < statements/2 {
		t.Error("the statements test too little")
	}
}

// audience returns a condition on contacts.
func (w *sqlWriter) audience(tables []sqlTable) string {
	w.tables = slices.Clone(tables)
	w.names = 0
	var row []sqlColumn
	for _, c := range tables[0].columns {
		row = append(row, sqlColumn{"contacts." + c.name, c.text})
	}
	if w.sometimes(2) {
		return w.condition(row, 2)
	}
	query, _ := w.query([]bool{true}, nil, 2)
	return "id IN (" + query + ")"
}

// TestEveryAudienceCanBeCountedAndSaved relies on SELECT, which TestRandomSelectsAgainstSQLite checks.
func TestEveryAudienceCanBeCountedAndSaved(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	statements, _ := randomShop(r, r)
	s := shopAfter(t, append(statements, "CREATE ATTRIBUTE round INT"))
	w := &sqlWriter{Rand: r}
	refused := 0
	for round := range testseed.Rounds(80) {
		condition := w.audience(sqlTables)
		want := mustDo(t, s, "SELECT id FROM contacts WHERE "+condition+" ORDER BY id")
		if got := mustDo(t, s, "COUNT "+condition); got != fmt.Sprint(len(strings.Fields(want))) {
			t.Fatalf("COUNT %s is %s, but SELECT finds %q", condition, got, want)
		}
		mustDo(t, s, "DROP SEGMENT IF EXISTS saved")
		// The hint of a plain segment is the statement that saves it.
		save := "CREATE OR REPLACE STATIC SEGMENT saved AS " + condition
		if _, err := do(s, "CREATE OR REPLACE SEGMENT saved AS "+condition); err != nil {
			refusal, _ := errors.AsType[*diag.Error](err)
			_, save, _ = strings.Cut(refusal.Hint, "static segment: ")
			if save == "" {
				t.Fatalf("%s: %v", condition, err)
			}
			refused++
		}
		mustDo(t, s, save)
		mustDo(t, s, fmt.Sprintf("UPDATE contacts SET round = %d WHERE %s", round, condition))
		for _, kept := range []string{"IN SEGMENT saved", fmt.Sprint("round = ", round)} {
			if got := mustDo(t, s, "SELECT id FROM contacts WHERE "+kept+" ORDER BY id"); got != want {
				t.Fatalf("%s: %s finds %q, want %q", condition, kept, got, want)
			}
		}
	}
	if refused == 0 {
		t.Error("no condition needed operators")
	}
}

// TestUpdateByIDEqualsItsJoin draws ids that are null, unknown or repeated. The index finds their contacts, unless the id is in a function.
func TestUpdateByIDEqualsItsJoin(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	statements, _ := randomShop(r, r)
	s := shopAfter(t, append(statements, "CREATE ATTRIBUTE score INT", "DELETE CONTACT 'f'", "MERGE CONTACT 'g' INTO 'a'"))
	w := &sqlWriter{Rand: r}
	for range testseed.Rounds(60) {
		w.tables = slices.Clone(sqlTables)
		query, _ := w.query([]bool{true, false}, nil, 1)
		query = "(" + query + ") s (k, n)"
		if w.sometimes(2) {
			query = oneOf(r, "(%s) s", "(WITH named AS (%s) SELECT * FROM named) s")
			query = fmt.Sprintf(query, "SELECT "+oneOf(r, "c.id", "id", "plan")+" AS k, "+oneOf(r, "age + 1", "rank() OVER (PARTITION BY plan ORDER BY age)")+
				" AS n FROM contacts c"+oneOf(r, "", " WHERE email > 'b'", " ORDER BY age, id LIMIT 3"))
		}
		rest := oneOf(r, "", "", " AND n > 0", " AND age > 0", " AND plan = s.k", " AND DID buy")
		var outcomes []string
		for _, id := range []string{"id", "lower(id)"} {
			mustDo(t, s, "UPDATE contacts SET score = NULL WHERE TRUE")
			got, err := do(s, "UPDATE contacts SET score = n FROM "+query+" WHERE k = "+id+rest)
			outcomes = append(outcomes, fmt.Sprint(got, err != nil, mustDo(t, s, "SELECT id, score FROM contacts ORDER BY id")))
		}
		if outcomes[0] != outcomes[1] {
			t.Fatalf("%s%s\nby the index: %s\nby a join: %s", query, rest, outcomes[0], outcomes[1])
		}
	}
}

// sameForCaller asks random statements of two bases that differ only in what a caller may not know. Answers and errors must be the same.
func sameForCaller(t *testing.T, r *rand.Rand, first, second *Session) {
	t.Helper()
	const statements = 200
	w := &sqlWriter{Rand: r}
	answered := 0
	// A caller under a minimum gets few statements answered, so some seeds need more.
	for n := 0; n < statements || answered == 0 && n < 20*statements; n++ {
		text, _ := w.statement(sqlTables[:3])
		if w.sometimes(4) {
			text = oneOf(r, "COUNT ", "CREATE OR REPLACE STATIC SEGMENT saved AS ") + w.audience(sqlTables[:3])
		}
		var outcomes []string
		for _, s := range []*Session{first, second} {
			got, err := do(s, text)
			slices.Sort(got.Rows)
			outcomes = append(outcomes, fmt.Sprint(got.Rows, err))
			if err == nil {
				answered++
			}
		}
		if outcomes[0] != outcomes[1] {
			t.Fatalf("%s\nhas the outcomes\n%s\n%s", text, outcomes[0], outcomes[1])
		}
	}
	if answered == 0 {
		t.Error("no statement was answered")
	}
}

func TestRandomSelectsTellNothingOfMaskedValues(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	seed := testseed.Draw(t)
	var callers []*Session
	for secret := range uint64(2) {
		statements, _ := randomShop(rand.New(rand.NewPCG(seed, 0)), rand.New(rand.NewPCG(seed, 1+secret)))
		root := shopAfter(t, append(statements, "ALTER ATTRIBUTE email PERSONAL"))
		callers = append(callers, withToken(t, root, "reader ROLES read, define ON shop"))
	}
	sameForCaller(t, rand.New(rand.NewPCG(seed, 3)), callers[0], callers[1])
}

// No group of these bases reaches the minimum, so the caller must not be able to tell any two apart.
func TestRandomSelectsTellNothingBelowTheMinimum(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	r := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	var callers []*Session
	for range 2 {
		statements, _ := randomShop(r, r)
		callers = append(callers, withToken(t, shopAfter(t, statements), "counter ROLES count, define ON shop WITH (minimum = 8)"))
	}
	sameForCaller(t, r, callers[0], callers[1])
}
