package consent

import (
	"cmp"
	"context"
	"iter"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/reach"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/schema"
)

const commonTable = tables.CommonRefusals

// Record is the choices of one base.
type Record struct {
	node *node.Node
	base *schema.Schema
}

// Of returns the record of a base.
func Of(n *node.Node, sch *schema.Schema) Record { return Record{n, sch} }

// schema returns the newest schema that this node has.
func (r Record) schema() *schema.Schema {
	return cmp.Or(r.node.Catalog().BaseByID(r.base.Base), r.base)
}

// checkExists fails if the base is gone. Its tables then read as empty, so whoever has read them calls this before trusting what they lack.
func (r Record) checkExists() error {
	if r.node.Catalog().BaseByID(r.base.Base) == nil {
		return node.ErrBaseDropped
	}
	return nil
}

// tableNames returns commonTable, which stands for the choices that name no channel, and all channels that have ever existed. It returns
// nil for a base without a record.
func tableNames(sch *schema.Schema) []string {
	names := oldTableNames(sch)
	if sch.Refusals(tables.FactsTable) != 0 && !slices.Contains(names, commonTable) {
		names = slices.Insert(names, 0, commonTable)
	}
	return names
}

// channelOf returns the Channel of the facts that one of tableNames stands for.
func channelOf(table string) string {
	if table == commonTable {
		return ""
	}
	return table
}

func (r Record) factsTable() *tables.Table { return r.node.Tables(r.schema()).Facts() }

// facts returns the record as this node has it now.
func (r Record) facts() storedFacts { return factsIn(r.schema(), r.node.Tables(r.schema())) }

// storedFacts is a record at one moment.
type storedFacts struct {
	reach.Record
	keys iter.Seq[int64]
	has  func(key int64) bool
}

func (s storedFacts) isEmpty() bool {
	for range s.keys {
		return false
	}
	return true
}

func factsIn(sch *schema.Schema, rows catalog.Tables) storedFacts {
	if facts := rows.Facts(); facts.IsComplete() {
		return storedFacts{facts.Facts, facts.RowKeys(), facts.HasChoices}
	}
	return oldTablesOf(sch, rows).asFacts()
}

// oldTableNames returns those of all tables of refusals but that of the facts, the common one first. A table outlasts its channel.
func oldTableNames(sch *schema.Schema) (names []string) {
	for i := range sch.Tables {
		switch t := &sch.Tables[i]; {
		case !t.Refusals, t.Name == tables.FactsTable:
		case t.Name == commonTable:
			names = slices.Insert(names, 0, t.Name)
		default:
			names = append(names, t.Name)
		}
	}
	return names
}

func (r Record) table(name string) *tables.Table {
	sch := r.schema()
	return r.node.Tables(sch).Table(sch.Refusals(name))
}

func (r Record) createTable(ctx context.Context, name string) error {
	if r.schema().Refusals(name) != 0 {
		return nil
	}
	return node.AddRefusalsTable(ctx, r.node, r.schema(), name)
}
