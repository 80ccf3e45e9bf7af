package catalog

import (
	"maps"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/storage/schema"
)

// A base's record of choices is one table of facts. Each channel also has a table of refusals, which caches what follows from them
// for queries. One writer on the catalog's leader computes the rows of both (cluster/marketing/consent). Only facts are protections.

// OpChangeRecord stores facts together with what they change in the caches. A frozen base takes it too.
const OpChangeRecord Op = "change_record"

// RecordChange has the bytes of tables.EncodeRecordRows.
type RecordChange struct {
	// Version is that of the table of facts from which it was computed.
	Version uint64 `json:"version"`
	// Erasures take persons out of the facts that the ledger has. Facts has the resulting rows.
	Erasures []byte `json:"erasures,omitempty"`
	Facts    []byte `json:"facts,omitempty"`
	// Removals has the rows of facts that are now empty, and the writer's progress. The ledger needs neither.
	Removals []byte        `json:"removals,omitempty"`
	Caches   []TableChange `json:"caches,omitempty"`
}

// Facts returns a base's table of facts, which is empty if it has none.
func (t Tables) Facts() *tables.Table { return t.Table(t.sch.Refusals(tables.FactsTable)) }

// changeRecord makes the new states aside, as changeRows does.
func (c *Catalog) changeRecord(index uint64, in *Command) (Result, error) {
	c.mu.RLock()
	all := maps.Clone(c.rows[in.Base])
	sch := c.baseByID(in.Base)
	c.mu.RUnlock()
	if sch == nil || in.Record == nil {
		return Result{}, c.noBase(in.Name)
	}
	facts := sch.Refusals(tables.FactsTable)
	if all[facts] == nil || all[facts].Version() != in.Record.Version {
		return Result{}, ErrStale
	}
	for _, change := range append([]TableChange{{ID: facts, Rows: in.Record.Facts}, {ID: facts, Rows: in.Record.Removals}}, in.Record.Caches...) {
		if change.Rows == nil {
			continue
		}
		if i := tableAt(sch, change.ID); i < 0 || !sch.Tables[i].Refusals {
			return Result{}, NoTable()
		}
		replaced, err := all[change.ID].Replace(change.Rows, index)
		if err != nil {
			return Result{}, misfit(err)
		}
		all[change.ID] = replaced
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.rows[in.Base] = all
	for _, rows := range [][]byte{in.Record.Erasures, in.Record.Facts} {
		if rows != nil {
			c.logProtections(in.stamp, sch, Protection{Subject: Subject{Kind: RefusalsSubject, Name: tables.FactsTable}, Rows: [][]byte{rows}})
		}
	}
	c.applied = index
	c.noteOperation(in)
	return Result{}, nil
}

// hasRecordWriter says whether a base's tables of refusals are caches, or are being converted into these.
func hasRecordWriter(sch *schema.Schema, rows map[schema.TableID]*tables.Table) bool {
	facts := rows[sch.Refusals(tables.FactsTable)]
	return facts != nil && facts.Progress() != ""
}
