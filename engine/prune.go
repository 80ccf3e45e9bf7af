package engine

import (
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// Shard pruning. An address or a customer number is in one shard, and an index tells the others that they need not be scanned.

// When queries get an index of an attribute. Loads and sources get theirs at once.
const (
	scansBeforeIndex   = 8 // so that a question which is asked once takes no memory
	maxIndexesOfShard  = 4
	indexBytesPerRow   = 32 // at most, while the index grows
	maxEqualityValues  = 16 // more are likely to be in every shard
	maxRowsPerKeyValue = 4  // on average; a commoner value is in every shard too
)

// Equality is a condition that a TEXT attribute has one of a few values.
type Equality struct {
	attr   schema.AttrID
	values [][]byte
}

// EqualitiesOf returns those that every row of a plan over contacts must meet.
func EqualitiesOf(q *plan.Query) (all []Equality) {
	if q.From != 0 || q.Input != nil {
		return nil
	}
	for _, term := range plan.Terms(q.Where) {
		switch term := term.(type) {
		case *plan.In:
			all = appendEquality(all, term.X, term.Values...)
		case *plan.Cmp:
			if term.Op != plan.Eq || term.Version {
				continue
			}
			if constant, ok := term.Y.(*plan.Const); ok {
				all = appendEquality(all, term.X, constant.Value)
			} else if constant, ok := term.X.(*plan.Const); ok {
				all = appendEquality(all, term.Y, constant.Value)
			}
		}
	}
	return all
}

func appendEquality(all []Equality, x plan.Expr, values ...schema.Value) []Equality {
	attr, ok := x.(*plan.Attr)
	if !ok || attr.ID == schema.AttrIDOf || attr.T.Kind != schema.KindText || len(values) > maxEqualityValues {
		return all
	}
	e := Equality{attr: attr.ID}
	for _, v := range values {
		if v.Kind != schema.KindText || v.S == "" { // the index leaves out the empty text
			return all
		}
		e.values = append(e.values, []byte(v.S))
	}
	return append(all, e)
}

// RulesOut says whether the shard had no contact that meets an equality, at some instant during the call. False means that it may have
// one. hasRoom is asked before an index is built.
func (s *Shard) RulesOut(e Equality, hasRoom func(bytes int64) bool) bool {
	rows := s.rowsOfKey(e.attr)
	// A scan is faster than waiting for whoever builds an index.
	if rows == 0 || !s.indexes.mu.TryLock() {
		return false
	}
	defer s.indexes.mu.Unlock()
	if s.indexes.byAttr[e.attr] == nil && (!s.indexes.countScan(e.attr) || !hasRoom(indexBytesPerRow*int64(rows))) {
		return false
	}
	index := s.indexes.of(e.attr)
	if s.refreshIndex(&index.RowIndex) != nil {
		return false
	}
	absent := false
	err := s.Read(func(v *storage.View) error {
		defer s.indexes.settle(v.Schema())
		// A write since the refresh may have moved the value from one contact to another.
		_, hasChanged := index.Refresh(v, 0)
		absent = !hasChanged && isKey(v, e.attr)
		for _, value := range e.values {
			complete := index.Find(v, value, func(uint32, []byte) { absent = false })
			absent = absent && complete
		}
		return nil
	})
	return absent && err == nil
}

// countScan counts a query for which an attribute has no index, and says whether it is time to build one.
func (x *valueIndexes) countScan(attr schema.AttrID) bool {
	if x.scans == nil {
		x.scans = map[schema.AttrID]int{}
	}
	x.scans[attr]++
	return x.scans[attr] > scansBeforeIndex && len(x.byAttr) < maxIndexesOfShard
}

// rowsOfKey returns the number of contacts, or 0 unless the attribute isKey.
func (s *Shard) rowsOfKey(attr schema.AttrID) (rows int) {
	_ = s.Read(func(v *storage.View) error { // the scan reports that the shard is closed
		if isKey(v, attr) {
			rows = v.LiveCount()
		}
		return nil
	})
	return rows
}

// isKey says whether few contacts share a text of an attribute, as far as its encoding tells.
func isKey(v *storage.View, attr schema.AttrID) bool {
	for _, chunk := range v.AttrChunks(attr) {
		c := chunk.Values()
		if c != nil && c.Enc() != column.AllNull {
			return c.Type().Kind == schema.KindText && (c.Dict() == nil || c.Dict().Closed() || c.Dict().Len()*maxRowsPerKeyValue >= v.LiveCount())
		}
	}
	return false
}
