package catalog

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/schema"
)

// TableChange is one change of a base's look-ups and lists, or of the rows of one.
type TableChange struct {
	Version uint64         `json:"version,omitempty"` // of the schema that it was made from; not of rows
	Table   *schema.Table  `json:"table,omitempty"`   // OpPutTable: as it is to be
	ID      schema.TableID `json:"id,omitempty"`      // of the others
	Rows    []byte         `json:"rows,omitempty"`    // OpChangeRows: the bytes of a tables.Change
	// RowsFollow is the length of Rows if they stand after the command's line of JSON instead of in it.
	RowsFollow int `json:"rows_follow,omitempty"`
}

// EncodeFor is Encode for a cluster of some version. From VersionOfSafeDefaults on, the rows of a table are not encoded as text.
func (c *Command) EncodeFor(clusterVersion uint64) []byte {
	if clusterVersion < VersionOfSafeDefaults || c.Table == nil || len(c.Table.Rows) == 0 {
		return c.Encode()
	}
	head, change := *c, *c.Table
	change.Rows, change.RowsFollow = nil, len(c.Table.Rows)
	head.Table = &change
	return slices.Concat(head.Encode(), c.Table.Rows)
}

// takeRows sets Rows if they follow the JSON. rest is the command from the line break on. t may be nil.
func (t *TableChange) takeRows(rest []byte) error {
	if t == nil || t.RowsFollow == 0 {
		return nil
	}
	if t.RowsFollow != len(rest)-1 {
		return fmt.Errorf("a command of the catalog announces %d bytes of rows, and has %d", t.RowsFollow, len(rest)-1)
	}
	t.Rows, t.RowsFollow = bytes.Clone(rest[1:]), 0 // the protection log may keep them
	return nil
}

// Tables are the rows of a base's look-ups and lists at one moment.
type Tables struct {
	rows map[schema.TableID]*tables.Table
	sch  *schema.Schema
	// catalog is nil for tables that somebody keeps apart.
	catalog *Catalog
	olderRules
}

// Tables returns the rows of a base's look-ups and lists as they are now.
func (c *Catalog) Tables(sch *schema.Schema) Tables {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.tablesOf(sch)
}

func (c *Catalog) tablesOf(sch *schema.Schema) Tables {
	return Tables{rows: c.rows[sch.Base], sch: sch, catalog: c, olderRules: rulesOf(c.st.Cluster)}
}

// TablesOf returns tables that somebody keeps apart from the catalog.
func TablesOf(sch *schema.Schema, rows map[schema.TableID]*tables.Table) Tables {
	return Tables{rows: rows, sch: sch}
}

// Table returns the rows of a look-up or list, none if there is none with the id.
func (t Tables) Table(id schema.TableID) *tables.Table {
	if rows := t.rows[id]; rows != nil {
		return t.asInSchema(id, rows)
	}
	return tables.New(nil, 0)
}

// Lookup returns the rows of a look-up (bind.Tables).
func (t Tables) Lookup(id schema.TableID) plan.LookupRows {
	if rows := t.rows[id]; rows != nil {
		return t.asInSchema(id, rows)
	}
	return nil
}

// asInSchema returns the rows of a table in the types of t's schema, which may be a draft, or from just before a look-up has widened.
func (t Tables) asInSchema(id schema.TableID, rows *tables.Table) *tables.Table {
	i := tableAt(t.sch, id)
	if i < 0 || t.sch.Tables[i].Refusals || rows.HasTypes(t.sch.Tables[i].Columns) {
		return rows
	}
	converted, _ := rows.Converted(t.sch.Tables[i].Columns, zoneOf(t.sch), rows.Version())
	return converted
}

func zoneOf(s *schema.Schema) *calendar.Zone {
	zone, err := bind.Zone(s)
	if err != nil { // a base's zone was checked
		return calendar.UTC
	}
	return zone
}

// List returns the values of a list (bind.Tables).
func (t Tables) List(id schema.TableID) bind.ListRows {
	rows := t.rows[id]
	zone, err := bind.Zone(t.sch)
	if rows == nil || err != nil { // the binder tells the error of the zone before it asks for a list
		return nil
	}
	return tables.As{Table: rows, Zone: zone}
}

// changeTable changes which tables there are.
func (c *Catalog) changeTable(index uint64, in *Command) (Result, error) {
	if in.Table == nil {
		return Result{}, diag.New(diag.Internal, diag.Span{}, "the operation %q needs a look-up or a list", in.Op)
	}
	next, err := c.nextVersion(in, in.Table.Version)
	if err != nil {
		return Result{}, err
	}
	rows := maps.Clone(c.rows[next.Base])
	if rows == nil {
		rows = map[schema.TableID]*tables.Table{}
	}
	switch in.Op {
	case OpPutTable:
		err = putTable(next, rows, in.Table.Table, index)
	case OpDropTable:
		err = dropTable(next, rows, in.Table.ID)
	case OpPublishTable:
		err = publishTable(next, rows, in.Table.ID)
	}
	if err == nil {
		err = c.keepTriggers(c.st.Bases[in.Name], next)
	}
	if err != nil {
		return Result{}, err
	}
	for _, t := range next.Tables {
		if in.Op == OpPublishTable && rows[t.ID] != c.rows[next.Base][t.ID] {
			c.logChangedTable(in.stamp, next, t.ID)
		}
	}
	c.rows[next.Base] = rows
	return Result{Schema: c.replaceSchema(next)}, nil
}

// putTable stores a new table, whose id is the next to be given, or gives one that is there another name or other columns.
func putTable(s *schema.Schema, rows map[schema.TableID]*tables.Table, t *schema.Table, index uint64) error {
	if t == nil || t.Name == "" {
		return diag.New(diag.Internal, diag.Span{}, "a look-up or a list needs a name")
	}
	if old, ok := s.Table(t.Name, t.List()); ok && old.ID != t.ID && t.Nameable() {
		return diag.New(diag.Exists, diag.Span{}, "there is a %s %q already", tableKind(t), t.Name)
	}
	i := tableAt(s, t.ID)
	if i < 0 {
		return addTable(s, rows, t, index)
	}
	old := &s.Tables[i]
	// Only inferred look-ups were given other types or more columns before VersionOfSafeDefaults.
	if !slices.Equal(old.Columns, t.Columns) {
		old.Inferred = t.Inferred
		if rows[t.ID].HasTypes(t.Columns) { // only a name, a form or a mark is new
			old.Columns = t.Columns
			return nil
		}
		converted, err := rows[t.ID].Converted(t.Columns, zoneOf(s), index)
		if err != nil {
			return misfit(err)
		}
		old.Columns = t.Columns
		rows[t.ID] = converted
		return nil
	}
	if old.Key != t.Key || old.Building != t.Building {
		return diag.New(diag.Internal, diag.Span{}, "the %s %q is changed in more than its name", tableKind(old), old.Name)
	}
	if err := unusedTable(s, old); err != nil {
		return err
	}
	renamed := *t
	inheritKeyKind(&renamed, old)
	s.Tables[i] = renamed
	return nil
}

func addTable(s *schema.Schema, rows map[schema.TableID]*tables.Table, t *schema.Table, index uint64) error {
	switch {
	case len(s.Tables) >= schema.MaxTables:
		return diag.New(diag.Limit, diag.Span{}, "a base has at most %d look-ups and lists", schema.MaxTables)
	case len(t.Columns) > schema.MaxProps:
		return diag.New(diag.Limit, diag.Span{}, "a look-up has at most %d columns", schema.MaxProps)
	case t.ID != NextTable(s):
		return diag.New(diag.Internal, diag.Span{}, "the %s %q has id %d; the next is %d", tableKind(t), t.Name, t.ID, NextTable(s))
	}
	s.Tables = append(s.Tables, *t)
	s.NextTable = t.ID + 1
	rows[t.ID] = tables.New(t.Columns, index)
	return nil
}

// NextTable returns the id that the base's next look-up or list gets.
func NextTable(s *schema.Schema) schema.TableID { return max(1, s.NextTable) }

func tableAt(s *schema.Schema, id schema.TableID) int {
	return slices.IndexFunc(s.Tables, func(t schema.Table) bool { return t.ID == id })
}

func tableKind(t *schema.Table) string {
	if t.List() {
		return "list"
	}
	return "look-up"
}

// unusedTable refuses to take the name of a table away that a segment's condition needs.
func unusedTable(s *schema.Schema, t *schema.Table) error {
	for user := range s.Definitions() {
		if slices.Contains(user.Tables, t.ID) {
			return inUse(tableKind(t), t.Name, user.Name)
		}
	}
	return nil
}

func dropTable(s *schema.Schema, rows map[schema.TableID]*tables.Table, id schema.TableID) error {
	i := tableAt(s, id)
	if i < 0 {
		return NoTable()
	}
	if err := unusedTable(s, &s.Tables[i]); err != nil {
		return err
	}
	s.Tables = slices.Delete(s.Tables, i, i+1)
	delete(rows, id)
	return nil
}

// publishTable ends the building of a list. If there is one of its name already it takes its place, and its id, by
// which segments refer to it.
func publishTable(s *schema.Schema, rows map[schema.TableID]*tables.Table, id schema.TableID) error {
	i := tableAt(s, id)
	if i < 0 || !s.Tables[i].Building {
		return NoTable()
	}
	built := s.Tables[i]
	built.Building = false
	old, ok := s.Table(built.Name, built.List())
	if !ok {
		s.Tables[i] = built
		return nil
	}
	built.ID = old.ID
	inheritKeyKind(&built, old)
	*old = built
	rows[old.ID] = rows[id]
	delete(rows, id)
	s.Tables = slices.Delete(s.Tables, i, i+1)
	return nil
}

// NoTable is the error of a look-up or list that is gone.
func NoTable() *diag.Error {
	return diag.New(diag.Conflict, diag.Span{}, "the look-up or list is not there any more").
		WithHint("somebody else dropped it at the same time; SHOW LOOKUPS and SHOW LISTS show those there are")
}

// changeRows changes the rows of a table. The new state is made aside: readers wait for a pointer only.
func (c *Catalog) changeRows(index uint64, in *Command) (Result, error) {
	if in.Table == nil {
		return Result{}, diag.New(diag.Internal, diag.Span{}, "the operation %q needs a look-up or a list", in.Op)
	}
	ch, err := tables.Decode(in.Table.Rows)
	if err != nil {
		return Result{}, diag.New(diag.Internal, diag.Span{}, "%v", err)
	}
	c.mu.RLock()
	all := c.rows[in.Base]
	sch := c.baseByID(in.Base)
	c.mu.RUnlock()
	t := all[in.Table.ID]
	if t == nil {
		return Result{}, NoTable()
	}
	apply := t.Apply
	switch i := tableAt(sch, in.Table.ID); {
	case i < 0:
	case sch.Tables[i].Refusals && hasRecordWriter(sch, all): // a write of the previous release was overtaken by the upgrade
		return Result{}, ErrStale
	case sch.Tables[i].Refusals:
		apply = t.ApplyWords
	case sch.Tables[i].HasInferred() && ch.Extended:
		if err := ch.Convert(sch.Tables[i].Columns, zoneOf(sch)); err != nil {
			return Result{}, misfit(err)
		}
	}
	next, done, err := apply(ch, index)
	if err != nil {
		return Result{}, misfit(err)
	}
	all = maps.Clone(all)
	all[in.Table.ID] = next
	c.mu.Lock()
	defer c.mu.Unlock()
	c.rows[in.Base] = all
	if i := tableAt(sch, in.Table.ID); i >= 0 && sch.Tables[i].Refusals && next != t {
		c.logProtections(in.stamp, sch, Protection{Subject: Subject{Kind: RefusalsSubject, Name: sch.Tables[i].Name}, Rows: [][]byte{in.Table.Rows}})
	} else if i >= 0 && next != t {
		c.logChangedTable(in.stamp, sch, in.Table.ID)
	}
	if widened := c.withResolvedKeys(sch); widened != sch {
		c.replaceSchema(widened)
		c.revision++
	}
	c.applied = index
	c.noteOperation(in)
	return Result{Rows: done}, nil
}

// misfit says why rows are refused.
func misfit(err error) error {
	var long tables.TooLongError
	switch {
	case errors.As(err, new(tables.TooManyError)):
		return diag.New(diag.Limit, diag.Span{}, "%v", err).WithHint("a look-up or list holds what is shared by many events; keep what belongs to contacts as attributes or objects")
	case errors.Is(err, tables.ErrOverflow):
		return diag.New(diag.Overflow, diag.Span{}, "%v", err).WithHint("correct that row, or create the look-up with a wider type")
	case errors.As(err, &long):
		return diag.New(diag.Limit, diag.Span{}, "%v", err)
	}
	return diag.New(diag.Internal, diag.Span{}, "the rows do not fit the look-up or list: %v", err)
}
