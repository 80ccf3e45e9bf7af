package ingest

import (
	"slices"
	"sync/atomic"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// OutlineCache shares bound outlines between imports, and their decisions for plain cells. A client's requests mostly have the same
// columns, and for a few rows binding them costs as much as parsing the rows. The zero value is ready, and nil caches nothing. It is
// safe for concurrent use.
type OutlineCache struct {
	slots [64]atomic.Pointer[cachedOutline] // by a hash of base, target and columns; a collision replaces the entry
}

// maxCachedColumns bounds the memory of an entry.
const maxCachedColumns = 256

// cachedOutline is an outline with its cache key. All fields but plain are immutable.
type cachedOutline struct {
	sch     *schema.Schema
	target  string
	columns []names.Column
	bound   boundMapping
	plain   atomic.Pointer[plainDecision] // nil until a batch of plain cells was decided
}

// boundMapping is a mapping with its targets.
type boundMapping struct {
	plan    *write.MappingPlan
	targets []target // allTargets of plan
}

// outline binds a statement over columns whose values are not known yet. It also returns the cache's entry, if there is one.
func (c *OutlineCache) outline(stmt *ast.CopyFrom, columns []names.Column, sch *schema.Schema, options func(*schema.Schema) bind.Options) (boundMapping, *cachedOutline, error) {
	var slot *atomic.Pointer[cachedOutline]
	if c != nil && onlyNamesTarget(stmt) && len(columns) <= maxCachedColumns {
		slot = c.slotOf(sch, stmt.Target.Name, columns)
		if e := slot.Load(); e != nil && e.sch == sch && e.target == stmt.Target.Name && slices.Equal(e.columns, columns) {
			return e.bound, e, nil
		}
	}

	p, err := write.Outline(stmt, columns, sch, options(sch))
	if err != nil {
		return boundMapping{}, nil, err
	}
	bound := boundMapping{p, allTargets(p)}
	// An expression may hold the clock, so only a mapping of plain columns serves a later import.
	if slot == nil || slices.ContainsFunc(bound.targets, isComputed) {
		return bound, nil, nil
	}
	e := &cachedOutline{sch: sch, target: stmt.Target.Name, columns: slices.Clone(columns), bound: bound}
	slot.Store(e)
	return bound, e, nil
}

func (c *OutlineCache) slotOf(sch *schema.Schema, target string, columns []names.Column) *atomic.Pointer[cachedOutline] {
	hash := xxh3.HashStringSeed(target, uint64(sch.Base))
	for i := range columns {
		hash = xxh3.HashStringSeed(columns[i].Name, hash)
	}
	return &c.slots[hash%uint64(len(c.slots))]
}

// onlyNamesTarget says whether a statement maps each column to its name, and says nothing else that its mapping depends on.
func onlyNamesTarget(stmt *ast.CopyFrom) bool {
	return stmt.File == nil && stmt.By == nil && stmt.Where == nil && len(stmt.Map) == 0 && len(stmt.Options) == 0 && !stmt.Again
}

func isComputed(t target) bool {
	_, direct := directColumn(t.x)
	return !direct
}
