package operator

import (
	"cmp"
	"math"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// index keeps the rows of its input, clustered by their keys. Those of a key are a range of positions.
type index struct {
	*relational.Index
	e     *execution
	input producer // the kept columns, those of the order, and then the keys
	kept  layout

	held     *holding
	rows     *rowStore
	keys     *keyCoder
	clusters clusters
	nullRows []uint32  // with WithUnknown: the rows with a null among their keys
	order    *ordering // of the rows of each key
	bounds   []*bound
	isBuilt  bool
	// isPerRun says that the input changes from one run of the join above to the next: with the outer row, or the range of contacts.
	isPerRun bool
	// keepsFirstRows says that only the first row of each key can matter, as for IN and EXISTS.
	keepsFirstRows bool
}

func (e *execution) newIndex(op *relational.Index, kept layout) *index {
	stored := e.refs(kept.ids)
	ix := &index{Index: op, e: e, kept: kept, held: e.newHolding(), order: e.newOrdering(op.Order, &stored)}
	ix.clusters.recycleAtClose(e)
	ix.rows = e.newStore(typesOf(stored))
	ix.input = e.counted(op, e.evaluated(op.Input, append(stored, op.Keys...)))
	ix.keys = e.newKeyCoder(ix.keyTypes())
	_, isBroadcast := op.Input.(*relational.Broadcast)
	ix.isPerRun = op.Correlated || e.shard != nil && !isBroadcast
	if !ix.isPerRun {
		e.preparations = append(e.preparations, ix.build)
	}
	return ix
}

// keyTypes returns the types of what hashInexact returns.
func (ix *index) keyTypes() []plan.Type {
	types := typesOf(ix.Keys)
	for i := range types {
		if !ix.isExact(i) {
			types[i] = intType
		}
	}
	return types
}

// isExact says whether a key and its probe are equal exactly if they have the same word. Otherwise the index has only their hashes.
func (ix *index) isExact(key int) bool {
	t := ix.Keys[key].Type()
	return t == ix.Probes[key].Type() && !t.Quotient
}

// hashInexact returns the keys or the probes of some rows as the table takes them. Values that = takes for equal have the same hash.
func (ix *index) hashInexact(keys batch, own, other []plan.Expr) batch {
	e := ix.e
	for i, v := range keys.columns {
		if ix.isExact(i) {
			continue
		}
		mine, theirs := own[i].Type(), other[i].Type()
		common := plan.Type{Type: schema.Type{Kind: schema.KindDecimal, Scale: max(mine.Scale, theirs.Scale)}}
		if mine.Kind == schema.KindFloat || theirs.Kind == schema.KindFloat {
			common = plan.Of(schema.KindFloat)
		}
		if common.Kind != schema.KindFloat && (mine.IsFraction() || theirs.IsFraction()) {
			keys.columns = slices.Clone(keys.columns)
			keys.columns[i] = hashQuotients(e, v, keys.rows)
			continue
		}
		hashes := vector.Fill(vector.Buffer[int64](&e.scratch, keys.rows), 0)
		valid := e.allBits(keys.rows)
		for row := range hashes {
			if v.isNull(row) {
				clearBit(valid, row)
				continue
			}
			e.key = aggregate.AppendValue(e.key[:0], scalar.Comparable(e.valueAt(v, row), theirs.Kind, e.env.Zone), common)
			hashes[row] = int64(xxh3.Hash(e.key) >> 1)
		}
		keys.columns = slices.Clone(keys.columns)
		keys.columns[i] = e.ofWords(plan.Of(schema.KindInt), hashes, valid)
	}
	return keys
}

// hashQuotients is hashInexact of exact numbers, which may be compared with approximate ones.
func hashQuotients(e *execution, v values, rows int) values {
	hashes := vector.Fill(vector.Buffer[int64](&e.scratch, rows), 0)
	valid := noBits(e, rows)
	quotients := fractionsOf(e, v)
	for _, row := range e.knownRows(v, rows) {
		hashes[row] = int64(quotients.At(row).Hash() >> 1)
		setBit(valid, int(row))
	}
	return e.ofWords(intType, hashes, valid)
}

// build reads the input, unless the index has it already.
func (ix *index) build() error {
	if ix.isBuilt {
		return nil
	}
	e := ix.e
	ix.rows.reset()
	ix.keys.reset()
	ix.clusters.reset()
	ix.nullRows = ix.nullRows[:0]
	err := ix.input(func(b batch) error {
		defer e.release(e.mark())
		numbers, newRows, err := ix.keys.number(ix.hashInexact(batch{b.rows, b.columns[len(ix.rows.columns):]}, ix.Keys, ix.Probes))
		if err != nil {
			return err
		}
		if ix.keepsFirstRows {
			if len(newRows) == 0 {
				return nil
			}
			for i, row := range newRows {
				numbers[i] = numbers[row]
			}
			numbers = numbers[:len(newRows)]
			b = batch{len(newRows), e.takeAll(nil, b.columns[:len(ix.rows.columns)], newRows)}
			newRows = allRows[:b.rows]
		}
		return cmp.Or(ix.clusters.add(ix.held, numbers, newRows), ix.rows.add(b))
	})
	if err != nil {
		return err
	}
	if err := cmp.Or(ix.leaveOutNulls(), ix.clusters.build(ix.held, ix.keys.len)); err != nil {
		return err
	}
	if err := ix.readBounds(); err != nil {
		return err
	}
	ix.isBuilt = true
	return ix.sortByBounds()
}

// sortClusters sorts the rows of each key.
func (ix *index) sortClusters(order *ordering, store *rowStore) error {
	defer order.release()
	return order.sort(store, &ix.clusters, len(ix.clusters.rows))
}

// leaveOutNulls keeps the rows with a null key from being found, since null equals nothing.
func (ix *index) leaveOutNulls() error {
	if !ix.keys.mayHaveNulls {
		return nil
	}
	if err := ix.clusters.listKeys(ix.held); err != nil {
		return err
	}
	for row, key := range ix.clusters.keyOf {
		if !ix.keys.hasNull(int(key)) {
			continue
		}
		ix.clusters.keyOf[row] = notFound
		if ix.WithUnknown {
			if err := makeRoom(ix.held, &ix.nullRows, 1); err != nil {
				return err
			}
			ix.nullRows = append(ix.nullRows, uint32(row))
		}
	}
	return nil
}

// unknowns says what NOT IN must know of all rows of the input, whichever range they are in. Both are false without WithUnknown.
func (ix *index) unknowns() (hasRows, hasNulls bool) {
	if !ix.WithUnknown {
		return false, false
	}
	if scan, isScan := ix.Input.(*relational.Scan); isScan && ix.e.shard != nil {
		if keyed := ix.e.shard.contacts.keyed; keyed != nil && !keyed.isWhole {
			return keyed.rows[scan] > 0, keyed.hasNulls[scan]
		}
	}
	return ix.rows.rows > 0, len(ix.nullRows) > 0
}

// match is a probing row, and the positions in clusters.rows that may be its partners.
type match struct{ row, from, to uint32 }

// find returns the number of each probe's key, or notFound.
func (ix *index) find(probes batch) ([]int32, error) {
	return ix.keys.find(ix.hashInexact(probes, ix.Probes, ix.Keys))
}

// foundBits returns a bit for each number that is not notFound.
func (e *execution) foundBits(numbers []int32) []uint64 {
	found := e.allBits(len(numbers))
	kernel.Range32(found, asRows(numbers), 0, math.MaxInt32)
	return found
}

// asRows returns the same memory as a list of rows, in which notFound is noRow.
func asRows(numbers []int32) []uint32 { return arrow.GetData[uint32](arrow.GetBytes(numbers)) }

// lookUp is the producer of an index that is not the side of a join. Its probes are of the outer row.
func (e *execution) lookUp(op *relational.Index, wanted []relational.ColumnID) producer {
	ix := e.newIndex(op, layoutOf(wanted))
	// An index with WithUnknown is that of an IN, which tests nothing but the keys.
	ix.keepsFirstRows = op.WithUnknown
	for key := range op.Keys {
		ix.keepsFirstRows = ix.keepsFirstRows && ix.isExact(key)
	}
	evaluators := e.evaluators(op.Probes)
	boxed := make([]scalar.Value, len(evaluators))
	probes := batch{rows: 1}
	for i := range boxed {
		probes.columns = append(probes.columns, values{boxed: boxed[i : i+1]})
	}
	return func(next consumer) (err error) {
		defer e.release(e.mark())
		if err := ix.build(); err != nil {
			return err
		}
		for i, evaluate := range evaluators {
			boxed[i], err = evaluate()
			if err != nil {
				return err
			}
			if boxed[i].Null() {
				return ix.produceUnknown(false, next)
			}
		}
		numbers, err := ix.find(probes)
		if err == nil && numbers[0] != notFound {
			err = ix.produce(ix.clusters.rowsOf(int(numbers[0])), next)
		}
		if err != nil {
			return err
		}
		return ix.produceUnknown(true, next)
	}
}

func (ix *index) produce(rows []uint32, next consumer) error {
	first := 4 * minVectorRows
	if ix.WithUnknown || ix.e.Spend != nil { // the first row decides an IN, and each further one would be a step
		first = 1
	}
	return ix.e.inBatches(len(rows), first, func(from, count int) error { return next(ix.rows.take(rows[from:from+count], len(ix.kept.ids))) })
}

// produceUnknown hands out the rows whose equality may be unknown: those with a null key, or all if a probe is null. With one key any of
// them will do. With more, another key may still differ.
func (ix *index) produceUnknown(probesKnown bool, next consumer) error {
	if !ix.WithUnknown {
		return nil
	}
	lists := [][]uint32{ix.nullRows, nil}
	if !probesKnown {
		lists[1] = ix.clusters.rows
	}
	for _, rows := range lists {
		if len(ix.Keys) == 1 {
			rows = rows[:min(len(rows), 1)]
		}
		if err := ix.produce(rows, next); err != nil {
			return err
		}
	}
	return nil
}
