// Package ingest converts batches of rows to changes, inferring the schema where needed. The client's loader and the server's bulk
// endpoints share it. It reads no files (see engine/tabular) and writes no rows.
//
// # Steps
//
//  1. An [Import] binds the outline: the statement's mapping, before the values are known.
//  2. The survey infers each column's type and format (its Form) from the cells.
//  3. The decision drafts a schema with the new fields and wider types, and compiles a [Mapper] against it.
//  4. The Mapper filters, converts and validates the rows. A misfit, a value that needs a wider type, leads back to step 3.
//  5. Config.Fit applies the draft, and the batch is mapped again under the resulting schema.
//
// # Invariants
//
//   - The schema changes only when rows are about to be written. Only inferred types widen.
//   - A column is read in one format. If a stream contradicts how its earlier batches were read, the import fails.
//   - A row is rejected with the first reason found. A row that WHERE filters out is not rejected for its values.
//   - A [Result] shares memory with its batch.
package ingest

import (
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Mapper turns batches into parts of changes. It is not for concurrent use.
type Mapper struct {
	plan        *write.MappingPlan
	env         scalar.Env
	projections []projection // of attributes, properties or columns
	id          *projection  // of the contact; nil of a look-up
	key         *projection  // of an object or a look-up's row; else nil
	time        *projection
	event       *projection
	version     *projection  // of the option time, or nil
	where       *scalar.Expr // nil takes all rows
	pool        change.Pooler
	// These are the memory of full batches.
	room   tabular.Room
	pools  map[*projection]*change.ColumnPooler
	ofDays []*plan.Cast // see decideDays

	matches []Match   // of the rows of the batch, where the plan has By
	finder  *idFinder // may be nil
	rules
}

// rules are the settings that an Import passes to its Mapper along with the plan.
type rules struct {
	forms         []*tabular.Form // of the columns
	exactIDs      bool
	integerKeys   bool // of a look-up
	undecidedKeys bool // of a look-up
	joinsIntegers bool // an INT may point to its keys
	rounds        bool // see Config.Rounds
	// question, if set, returns the question of a code that the cells of a target raise, or nil.
	question func(*projection, diag.QuestionCode) *diag.Question
	// retypeHint, if set, returns a hint for a value that the field rejects but that the type holds could store.
	retypeHint func(name string, holds schema.Type) string
}

// projection is a compiled target: either a direct column conversion or an expression.
type projection struct {
	id      uint32
	name    string
	typ     schema.Type
	column  int          // the input column to convert directly, or −1
	expr    *scalar.Expr // set if column is −1
	sources []int        // the input columns that it reads

	clearsAbsent bool // see Config.Snapshot
}

// New returns the mapper of a bound mapping that has nothing left to be created. It takes ids as they are written.
func New(p *write.MappingPlan, clock int64, zone *calendar.Zone) (*Mapper, error) {
	return newMapper(p, clock, zone, rules{exactIDs: true}, nil)
}

func newMapper(p *write.MappingPlan, clock int64, zone *calendar.Zone, r rules, ofDays []*plan.Cast) (*Mapper, error) {
	m := &Mapper{plan: p, env: scalar.Env{Clock: clock, Zone: zone, File: file{r.forms, zone, ofDays}}, rules: r, ofDays: ofDays}
	text := schema.Type{Kind: schema.KindText}
	instant := schema.Type{Kind: schema.KindTimestamp}
	var err error
	m.id, err = m.optional("id", text, p.Contact)
	if err != nil {
		return nil, err
	}
	m.key, err = m.optional("key", text, p.Key)
	if err != nil {
		return nil, err
	}
	m.time, err = m.optional("time", instant, p.Time)
	if err != nil {
		return nil, err
	}
	m.event, err = m.optional("event_id", schema.Type{Kind: schema.KindKey}, p.EventID)
	if err != nil {
		return nil, err
	}
	m.version, err = m.optional("time", instant, p.VersionTime)
	if err != nil {
		return nil, err
	}
	if p.Where != nil {
		m.where, err = scalar.Compile(p.Where, m.env)
		if err != nil {
			return nil, err
		}
	}
	for _, t := range targetsOf(p) {
		c, err := m.compile(t.id, t.name, t.typ, t.x)
		if err != nil {
			return nil, err
		}
		m.projections = append(m.projections, c)
	}
	return m, nil
}

func (m *Mapper) optional(name string, typ schema.Type, x plan.Expr) (*projection, error) {
	if x == nil {
		return nil, nil
	}
	c, err := m.compile(0, name, typ, x)
	return &c, err
}

// compile compiles a target. A bare column is converted as a vector, which avoids boxing each cell.
func (m *Mapper) compile(id uint32, name string, typ schema.Type, x plan.Expr) (projection, error) {
	c := projection{id: id, name: name, typ: typ, column: -1}
	cast, _ := x.(*plan.Cast)
	if column, ok := directColumn(x); ok && !slices.Contains(m.ofDays, cast) {
		c.column = column
		c.sources = []int{column}
		return c, nil
	}
	c.sources = columnsUnder(x)
	var err error
	c.expr, err = scalar.Compile(x, m.env)
	return c, err
}

// directColumn returns the column's index if x is a bare column reference, or the loader's implicit cast of one.
func directColumn(x plan.Expr) (int, bool) {
	if cast, ok := x.(*plan.Cast); ok && cast.Must {
		x = cast.X
	}
	prop, ok := x.(*plan.Prop)
	if !ok {
		return 0, false
	}
	return ColumnOf(prop), true
}

// ColumnOf returns the batch's column that a property of a file stands for.
func ColumnOf(p *plan.Prop) int { return int(p.ByEvent[0]) }

// Result is the outcome of mapping one batch.
type Result struct {
	Part     change.Part // nil if no row is left, or for a look-up
	Lookup   *LookupRows // set only for a look-up, and only if a row is left
	Rows     int
	Rejected []tabular.RowError // parse and conversion errors, in row order
	Filtered []int64            // the numbers of the rows that WHERE has left out
	Refused  int                // how many of Rejected were valid, but removed by Reject
	Remnants []Remnant          // what is known of the rejected events
	Unstored []Unstored         // what may be opt-outs in the rejected rows
	Rounded  int                // numbers that were rounded, under Config.Rounds

	// ErasedAddresses has Match.ErasedAt by the ids of the contacts that rows would create.
	ErasedAddresses map[string]int64
	// ByFormerAddress has FormerHolder.MergedID for each row that a former address has matched, by its index in the batch.
	ByFormerAddress map[int]string
	// Sought has, under BY, the values by which the rows have found their contacts, by their indexes in the batch.
	Sought change.Column

	misfits   []misfit // failed conversions, one for each wider type that is needed
	mended    repairCounts
	nullWords nullWords
}

// LookupRows are rows of a look-up: a key for each, and the values of the columns that are mapped, each with the
// column's index as its ID.
type LookupRows struct {
	Keys     change.Strings
	Columns  []change.Column
	Inferred bool // the types may widen before the rows arrive
}

// Map turns a batch into a part of a change or, for a look-up, into rows, valid as long as the batch is. The batch's own
// errors are among the rejected rows.
func (m *Mapper) Map(b *tabular.Batch) Result {
	t := &mappedBatch{m: m, b: b, bad: map[int]badCell{}}
	if b.Full { // more batches follow, and this one has taken the place of the last
		m.room.Reset()
		t.room = &m.room
	}
	t.filter()
	t.checkKeys()
	t.ids = t.optional(m.id)
	t.keys = t.optional(m.key)
	cols := make([]change.Column, 0, len(m.projections)+1)
	for i := range m.projections {
		cols = append(cols, t.column(&m.projections[i]))
	}
	t.times = t.optional(m.time)
	t.eventIDs = t.optional(m.event)
	t.versions = t.versionTimes()
	// A row keeps its first error, so the order of these checks determines what the user sees.
	t.checkObjects()
	if m.exactIDs {
		t.findPlainIDs()
	} else {
		t.normaliseIDs()
	}
	t.checkIDs(m.id, t.ids)
	if m.plan.By != "" {
		t.sought = *t.ids
		t.takeMatches()
	}
	t.checkIDs(m.key, t.keys)
	t.checkWhole(m.event)
	if m.plan.Event != nil && !m.plan.Event.Object {
		t.checkTimes(t.times)
	}
	t.checkSizes(cols)
	// Counting comes last because it excludes rejected rows.
	t.countNullWords(m.id, t.ids)
	t.countNullWords(m.key, t.keys)
	t.countNullWords(m.time, t.times)
	for i := range m.projections {
		t.countNullWords(&m.projections[i], &cols[i])
	}
	return t.result(cols)
}

// IDs returns the contact id of every row, including rows where it is null, and the row errors.
func (m *Mapper) IDs(b *tabular.Batch) (change.Column, []tabular.RowError) {
	t := &mappedBatch{m: m, b: b, bad: map[int]badCell{}}
	ids := t.column(m.id)
	t.checkWhole(m.id)
	return ids, t.rejected()
}

// mappedBatch is the working state for mapping one batch.
type mappedBatch struct {
	m    *Mapper
	b    *tabular.Batch
	bad  map[int]badCell // by row index in the batch; the first error wins
	room *tabular.Room   // may be nil

	ids, keys, times, eventIDs *change.Column // nil where the mapping has none
	sought                     change.Column  // under By, the values by which the rows have found ids
	versions                   []int64        // see versionTimes
	former                     map[int]string // see Result.ByFormerAddress
	formerQuestion             *diag.Question

	questions     map[askedQuestion]*diag.Question
	misfits       []misfit
	mended        repairCounts
	nullWords     nullWords
	roundedValues int
	filtered      []int64 // see Result
}

// badCell is the reason for rejecting a row, with the offending input column if there is one.
type badCell struct {
	column, reason string
	question       *diag.Question
	cause          *tabular.Cause // may be nil
	filtered       bool           // the row is not rejected, but left out by WHERE
}

func (t *mappedBatch) reject(row int, column, reason string) { t.rejectFor(nil, row, column, reason) }

func (t *mappedBatch) rejectFor(cause *tabular.Cause, row int, column, reason string) {
	if _, ok := t.bad[row]; !ok {
		t.bad[row] = badCell{column: column, reason: plainReason(column, reason), cause: cause}
	}
}

// plainReason strips the column prefix from a reason, because the column is reported separately.
func plainReason(column, reason string) string {
	return strings.TrimPrefix(reason, "column "+column+": ")
}

// optional computes a target that the mapping may lack.
func (t *mappedBatch) optional(c *projection) *change.Column {
	if c == nil {
		return nil
	}
	col := t.column(c)
	return &col
}

// filter leaves out the rows of which WHERE is not true. It comes first, so that nothing else in such a row can reject it.
func (t *mappedBatch) filter() {
	if t.m.where == nil {
		return
	}
	r := &row{b: t.b, zone: t.m.env.Zone}
	for i := range t.b.Rows {
		r.i = i
		holds, err := t.m.where.Test(r)
		switch {
		case err != nil:
			t.reject(i, "", fmt.Sprintf("WHERE: %v", err))
		case holds != scalar.True:
			t.bad[i] = badCell{filtered: true}
			t.filtered = append(t.filtered, t.b.Row[i])
		}
	}
}

// checkKeys rejects rows that set a JSON key for which no field can be created.
func (t *mappedBatch) checkKeys() {
	for _, r := range t.m.plan.Refused {
		for i := 0; r.Column < len(t.b.Columns) && i < t.b.Rows; i++ {
			if c := &t.b.Columns[r.Column]; !c.Null(i) {
				t.reject(i, "", fmt.Sprintf("key %s: %s", scalar.Quote(c.Name), r.Reason))
			}
		}
	}
}

// checkObjects rejects rows with an array of objects in an unmapped column, because no type is inferred for such arrays.
func (t *mappedBatch) checkObjects() {
	for i := range t.b.Columns {
		c := &t.b.Columns[i]
		if !t.m.plan.Whole || !c.HasKind(tabular.CellObjects) || t.m.takes(i) {
			continue
		}
		for row, kind := range c.Kinds {
			if kind == tabular.CellObjects {
				const problem = "an array of objects has no place in a column"
				cause := &tabular.Cause{Problem: problem, Choices: []tabular.Choice{{Name: "each", Value: c.Name}}}
				t.rejectFor(cause, row, c.Name, problem+"; "+tabular.WayOfObjects(c.Name))
			}
		}
	}
}

// takes says whether some target converts the column directly.
func (m *Mapper) takes(column int) bool {
	return slices.ContainsFunc(m.projections, func(c projection) bool { return c.column == column })
}

// columnOf returns the name of the file's column that a target is converted from, empty if it is computed.
func (t *mappedBatch) columnOf(c *projection) string {
	if c.column < 0 || c.column >= len(t.b.Columns) {
		return ""
	}
	return t.b.Columns[c.column].Name
}

// keyLabel returns the name of an id or key for error messages.
func (t *mappedBatch) keyLabel(c *projection) string {
	switch p := t.m.plan; {
	case p.Table != nil:
		return "the " + p.Table.Key
	case p.By != "" && c == t.m.id:
		return "the " + phrase.Name(p.By)
	case p.Event != nil && c == t.m.id:
		return "the contact"
	}
	return "the id"
}

// checkTimes rejects events whose time is missing, before 1970 or too far in the future.
func (t *mappedBatch) checkTimes(times *change.Column) {
	column := t.columnOf(t.m.time)
	for i := range t.b.Rows {
		switch {
		case times.Op(i) != change.OpSet:
			t.reject(i, column, "the time is empty")
		case times.Ints[i] < 0:
			t.reject(i, column, fmt.Sprintf("the time %s is before 1970", calendar.FormatTimestamp(times.Ints[i])))
		case times.Ints[i]-t.m.env.Clock > schema.MaxAheadOfClock.Milliseconds():
			t.reject(i, column, fmt.Sprintf("the time %s is more than 24 hours ahead of the clock", calendar.FormatTimestamp(times.Ints[i])))
		}
	}
}

// result builds the Result from the surviving rows.
func (t *mappedBatch) result(cols []change.Column) Result {
	res := Result{Rows: t.b.Rows - len(t.bad), Rejected: t.rejected(), misfits: t.misfits, mended: t.mended, nullWords: t.nullWords}
	res.Rounded = t.roundedValues
	res.Filtered = t.filtered
	res.Remnants = t.remnants()
	res.Unstored = t.unstored(cols)
	res.ErasedAddresses = t.erasedAddresses()
	res.ByFormerAddress = t.former
	res.Sought = t.sought
	if res.Rows == 0 {
		return res
	}
	if t.m.plan.Table != nil {
		rows := t.picked(&change.Upsert{IDs: t.keys.Texts, Cols: cols}).(*change.Upsert)
		res.Lookup = &LookupRows{rows.IDs, rows.Cols, t.m.plan.Table.HasInferred()}
		return res
	}
	res.Part = t.picked(t.part(cols))
	return res
}

// picked returns the rows of a part that are not rejected.
func (t *mappedBatch) picked(part change.Part) change.Part {
	if len(t.bad) == 0 {
		return part
	}
	good := make([]uint32, 0, t.b.Rows-len(t.bad))
	for i := range t.b.Rows {
		if _, ok := t.bad[i]; !ok {
			good = append(good, uint32(i))
		}
	}
	return change.Pick(part, good)
}

func (t *mappedBatch) part(cols []change.Column) change.Part {
	for i := range cols {
		t.dictionaryEncode(&cols[i], &t.m.projections[i])
	}
	ev := t.m.plan.Event
	switch {
	case ev == nil:
		if t.times != nil {
			t.times.ID = uint32(schema.AttrCreatedAt)
			skipNulls(t.times)
			cols = append(cols, *t.times)
		}
		for i := range cols {
			isMapped := i < len(t.m.projections)
			isBy := isMapped && t.m.projections[i].name == t.m.plan.By
			t.applyWriteMode(&cols[i], isBy)
			if isBy {
				t.keepPresentAddresses(&cols[i])
			}
			if isMapped && t.m.plan.KeepsOptOuts(t.m.projections[i].name) {
				t.skipEmptyCells(&cols[i])
			}
		}
		return &change.Upsert{Existing: !t.m.plan.CreatesContacts(), OnlyNew: t.m.plan.OnlyNew, IDs: t.ids.Texts, Cols: cols, Messages: t.versionsOfContacts(t.versions)}
	case ev.Object:
		return &change.Objects{Event: ev.ID, IDs: t.ids.Texts, Objects: t.keys.Texts, Props: cols, Messages: change.Messages{Times: t.versions}}
	}
	part := &change.Track{Event: ev.ID, IDs: t.ids.Texts, Times: t.times.Ints, Props: cols}
	if t.eventIDs != nil {
		part.EventIDs = make([]uint64, t.b.Rows)
		for i := range part.EventIDs {
			if t.eventIDs.Op(i) == change.OpSet {
				part.EventIDs[i] = uint64(t.eventIDs.Ints[i])
			}
		}
		t.distinguishElements(part.EventIDs)
	}
	return part
}

// dictionaryEncode dictionary-encodes a text column whose values repeat. It reuses the file's dictionary if conversion left the texts
// unchanged.
func (t *mappedBatch) dictionaryEncode(col *change.Column, c *projection) {
	if c.column >= 0 && c.column < len(t.b.Columns) {
		if from := &t.b.Columns[c.column]; from.Type == c.typ && from.Coded() && len(from.Codes) == col.Texts.Len() {
			col.Codes = from.Codes
			col.Texts = from.Dict
			return
		}
	}
	if t.room == nil {
		t.m.pool.Pool(col)
		return
	}
	if t.m.pools == nil {
		t.m.pools = map[*projection]*change.ColumnPooler{}
	}
	if t.m.pools[c] == nil {
		t.m.pools[c] = &change.ColumnPooler{Pooler: &t.m.pool}
	}
	t.m.pools[c].Pool(col)
}

// skipNulls leaves created_at as it is where the file has none: it is never null.
func skipNulls(c *change.Column) {
	for i, op := range c.Ops {
		if op == change.OpNull {
			c.Ops[i] = change.OpSkip
		}
	}
}

// Unread returns the rows of a batch that could not be read.
func Unread(b *tabular.Batch) []tabular.RowError {
	out := append([]tabular.RowError(nil), b.RowErrors...)
	for i := range out {
		out[i].Reason = plainReason(out[i].Column, out[i].Reason)
	}
	return out
}

// rejected returns the rows that are not in the part, by their number in the source.
func (t *mappedBatch) rejected() []tabular.RowError {
	out := Unread(t.b)
	for i := 0; i < t.b.Rows && len(t.bad) > 0; i++ {
		if bad, ok := t.bad[i]; ok && !bad.filtered {
			out = append(out, tabular.RowError{Row: t.b.Row[i], Line: t.b.Line[i], Column: bad.column, Reason: bad.reason, Question: bad.question, Cause: bad.cause})
		}
	}
	sortByRow(out)
	return out
}
