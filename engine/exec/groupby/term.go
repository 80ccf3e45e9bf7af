package groupby

import (
	"encoding/binary"
	"slices"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/nodecodes"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/schema"
)

// term is the run-time state of one GROUP BY term. It maps rows to the table's ordinals for their values.
type term struct {
	*rowExpr
	index int
	bufs  *codeBufs // of its encoder

	texts  codeCache // of its values
	inputs codeCache // of the text that it is a function of

	contacts contactCache // if it is the contact

	isCoded bool              // the chunk table stores its codes instead of ordinals
	dict    vector.Dictionary // of these codes, once a row has had a text

	known  []int32          // by the code of the encoder: the ordinal plus 1, or 0 until it is needed
	shared nodeOrdinals     // for the same codes, if they are those of a dictionary
	sets   map[string]int32 // for a stored SET: ordinals by the list of codes, so that each distinct set is sorted once
	elems  []string         // scratch
}

func (g *grouper) newTerms() {
	g.terms = make([]term, len(g.prog.terms))
	for i := range g.terms {
		g.terms[i] = term{rowExpr: &g.prog.terms[i], index: i}
		g.terms[i].texts.of = ordinalsOf{termValue, i}
		g.terms[i].inputs.of = ordinalsOf{termInput, i}
	}
	if g.prog.unnest >= 0 {
		g.unnested = &unnested{}
	}
	for _, k := range g.prog.encoders {
		b := g.codeBufs()
		for _, i := range k.terms {
			g.terms[i].bufs = b
		}
	}
}

// dropOrdinalCaches drops the cached ordinals. Those of contacts stay until their chunk ends, because a contact must not be
// interned twice.
func (g *grouper) dropOrdinalCaches() {
	if g.unnested != nil {
		clear(g.unnested.known)
	}
	for i := range g.terms {
		t := &g.terms[i]
		t.known = nil
		clear(t.sets)
	}
	for i := range g.aggInputs {
		g.aggInputs[i].lastSlots = vector.CodeTables{}
	}
	g.releaseCodeCaches()
	g.cached = 0
}

// releaseCodeCaches empties each codeCache.
func (g *grouper) releaseCodeCaches() {
	for i := range g.terms {
		g.terms[i].texts.release()
		g.terms[i].inputs.release()
	}
	for i := range g.aggInputs {
		g.aggInputs[i].texts.release()
	}
}

// internCode returns the ordinal of the term's value for a code of its encoder.
func (t *term) internCode(g *grouper, code int) (n int32, err error) {
	k := t.encoder
	t.makeKnown(g)
	if n := t.known[code]; n > 0 {
		return n - 1, nil
	}
	key := func() (_ []byte, err error) {
		g.key, err = k.appendKey(g.key[:0], t.rowExpr, code)
		return g.key, err
	}
	if k.dict == nil && k.cond == nil && k.sets == nil && code != k.nullCode() && k.needsEvaluation(t.rowExpr) {
		n, err = g.table.InternMemoised(t.index, k.value(code).I, key)
	} else {
		if _, err := key(); err != nil {
			return 0, err
		}
		n, err = g.table.Intern(t.index, g.key)
	}
	if err != nil {
		return 0, err
	}
	t.known[code] = n + 1
	if code != k.nullCode() {
		t.shared.record(uint32(code), n)
		nodecodes.NoteReads(k.dict, 1)
	}
	return n, nil
}

// makeKnown makes the array by the code of the encoder, unless it is there.
func (t *term) makeKnown(g *grouper) {
	if t.known != nil {
		return
	}
	k := t.encoder
	if source := k.sharedSource(); source != nil && g.table == g.result {
		t.known = g.table.Memo([2]any{source, t.index}, k.codes)
	}
	if t.known != nil {
		return
	}
	t.known = make([]int32, k.codes)
	t.shared = g.nodeOrdinals(ordinalsOf{termInput, t.index}, k.dict)
	if k.dict != nil {
		t.shared.recallAll(t.known[:k.nullCode()])
	}
}

// internCodes calls internCode for at most slotBatch codes.
func (t *term) internCodes(g *grouper, ordinals []int32, codes []int) (err error) {
	if err := t.internComputed(g, codes); err != nil {
		return err
	}
	for i, code := range codes {
		if code < len(t.known) && t.known[code] > 0 {
			ordinals[i] = t.known[code] - 1
			continue
		}
		ordinals[i], err = t.internCode(g, code)
		if err != nil {
			return err
		}
	}
	return nil
}

// intern sets ordinals[row] for the selected rows, by the fastest path that the term has. set is the rows' current set if
// the term is a plan.InSets.
func (t *term) intern(g *grouper, s *eval.Source, rows selection, set int, ordinals []int32) error {
	defer g.w.Release(g.w.Mark())
	switch {
	case t.index == g.prog.unnest:
		g.unnested.take(ordinals, rows.list)
		return nil
	case t.isCoded:
		t.useStoredCodes(g, s, rows, ordinals)
		return nil
	case t.encoder != nil && t.encoder.sets != nil:
		n, err := t.internCode(g, set)
		fill(ordinals, rows.mask, n)
		return err
	case t.encoder != nil:
		codes := t.bufs.flat
		if t.encoder.terms[0] == t.index { // later terms of the same encoder reuse these codes
			var err error
			codes, err = t.encoder.flatten(g.w, s, rows.mask, t.bufs)
			if err != nil {
				return err
			}
		}
		return t.internEncoded(g, codes[:s.Len()], rows.list, ordinals)
	case t.IsID:
		return t.internContacts(g, s.Chunk(), contactsOf(s), rows.list, ordinals)
	case t.function != nil:
		return t.internFunction(g, s, rows, ordinals)
	}
	return t.evaluate(g, s, rows, ordinals)
}

// evaluate computes the term for each row and interns the results.
func (t *term) evaluate(g *grouper, s *eval.Source, rows selection, ordinals []int32) error {
	if t.values != nil && t.values.PaysToTake(s, 2*len(rows.list)) {
		v, err := t.values.ReadTaken(g.w, s, rows.mask, rows.list)
		if err != nil {
			return err
		}
		if v != nil {
			return t.internResults(g, v, rows.list, ordinals)
		}
	} else if t.values != nil {
		v, err := t.values.Read(g.w, s, rows.mask)
		if err != nil {
			return err
		}
		if v != nil {
			return t.internVector(g, v, rows, ordinals)
		}
	}
	return t.internRowByRow(g, s, rows, ordinals)
}

func fill(ordinals []int32, mask []uint64, n int32) {
	for i := range scan.RowsOf(mask) {
		ordinals[i] = n
	}
}

// internEncoded interns the term once for each code of its encoder.
func (t *term) internEncoded(g *grouper, codes []uint16, rows []uint32, ordinals []int32) error {
	t.makeKnown(g)
	return internByCode(g, t.known, ordinals, codes, rows, func(firstRows []uint32) error {
		var fresh [slotBatch]int
		for subset := range slices.Chunk(firstRows, slotBatch) {
			for i, row := range subset {
				fresh[i] = int(codes[row])
			}
			if err := t.internCodes(g, g.found[:], fresh[:len(subset)]); err != nil {
				return err
			}
			for i, row := range subset {
				ordinals[row] = g.found[i]
			}
		}
		return nil
	})
}

// internContacts interns each contact's id once. contacts maps a source row to the contact's row in the chunk.
func (t *term) internContacts(g *grouper, chunk int, contacts []uint16, rows []uint32, ordinals []int32) error {
	ids := g.prog.View().IDColumn(chunk)
	return t.contacts.intern(g, chunk, ordinals, contacts, rows, func(firstRows []uint32) error {
		var theirRows [aggregate.ProbeBatch]uint32
		for subset := range slices.Chunk(firstRows, len(theirRows)) {
			for i, row := range subset {
				theirRows[i] = uint32(contacts[row])
			}
			if err := g.internIDs(g.table, t.index, g.batchOrdinals[:], ids, theirRows[:len(subset)]); err != nil {
				return err
			}
			for i, row := range subset {
				ordinals[row] = g.batchOrdinals[i]
			}
		}
		return nil
	})
}

// textInterner returns a function that interns texts in the table that stores the term's values.
func (t *term) textInterner(g *grouper) func([]int32, *aggregate.TextBatch) error {
	table := g.table
	if t.isCoded {
		table = g.result
	}
	return func(ordinals []int32, batch *aggregate.TextBatch) error {
		return table.InternTexts(t.index, ordinals, batch)
	}
}

// internVector interns the selected values of a vector.
func (t *term) internVector(g *grouper, v *vector.Vector, rows selection, ordinals []int32) error {
	rows, null := g.splitNulls(v.Len(), rows, v.Valid)
	if null != nil {
		n, err := g.table.Intern(t.index, aggregate.AppendNull(g.key[:0]))
		if err != nil {
			return err
		}
		fill(ordinals, null, n)
	}
	switch {
	case len(rows.list) == 0:
		return nil
	case v.Kind == schema.KindText:
		return t.texts.intern(g, ordinals, v, rows.list, func(rows []uint32) error {
			return g.internTexts(ordinals, v, rows, t.textInterner(g))
		})
	case v.Den == nil && v.Width() == 1:
		return t.internBytes(g, v, rows.list, ordinals)
	case v.Den == nil:
		return g.table.InternWords(t.index, ordinals, g.w.Ints(v), rows.list)
	}

	// Quotients have no 64-bit form, so they are encoded one by one.
	for _, row := range rows.list {
		var err error
		g.key = aggregate.AppendValue(g.key[:0], v.Value(int(row)), t.Type)
		ordinals[row], err = g.table.Intern(t.index, g.key)
		if err != nil {
			return err
		}
	}
	return nil
}

// internBytes interns one-byte values, such as most counts, with one table lookup for each distinct value.
func (t *term) internBytes(g *grouper, v *vector.Vector, rows []uint32, ordinals []int32) error {
	var known [256]int32
	bytes := v.U8()
	words := vector.Buffer[int64](&g.w.Scratch, v.Len())
	return internByCode(g, known[:], ordinals, bytes, rows, func(firstRows []uint32) error {
		for _, row := range firstRows {
			words[row] = v.Base() + int64(bytes[row])
		}
		return g.table.InternWords(t.index, ordinals, words, firstRows)
	})
}

// internRowByRow is the fallback that evaluates the term with package scalar.
func (t *term) internRowByRow(g *grouper, s *eval.Source, rows selection, ordinals []int32) error {
	timelines, err := g.w.AppendTimelines(nil, &t.Expr, s, rows.mask)
	if err != nil {
		return err
	}
	defer g.w.Free(timelines)
	r := g.w.Row(timelines)
	intern := t.internRow
	if t.Stored != nil && t.Type.Kind == schema.KindSet {
		intern = t.internSet
	}
	for _, row := range rows.list {
		r.MoveTo(s, int(row))
		ordinals[row], err = intern(g, &r)
		if err != nil {
			return err
		}
		if err := g.w.Check(); err != nil {
			return err
		}
	}
	return nil
}

func (t *term) internRow(g *grouper, r *eval.Row) (int32, error) {
	v, err := t.Scalar.Value(r)
	if err != nil {
		return 0, err
	}
	g.key = aggregate.AppendValue(g.key[:0], v, t.Type)
	return g.table.Intern(t.index, g.key)
}

// maxKnownSets is the number of different sets that a term remembers, and maxKnownSet the length of their codes in bytes.
const (
	maxKnownSets = 1 << 16
	maxKnownSet  = 256
)

// internSet is internRow for a stored SET. It can cache by codes, because all chunks of a shard share the dictionary.
func (t *term) internSet(g *grouper, r *eval.Row) (int32, error) {
	c := r.Column(t.Stored)
	i := r.Index()
	if c == nil || i >= c.Len() || c.Null(i) || 4*c.SetLen(i) > maxKnownSet {
		return t.internRow(g, r)
	}
	codes := make([]byte, 0, maxKnownSet)
	for j := range c.SetLen(i) {
		codes = binary.LittleEndian.AppendUint32(codes, c.SetCode(i, j))
	}
	if n, ok := t.sets[string(codes)]; ok {
		return n, nil
	}
	t.elems = t.elems[:0]
	for at := 0; at < len(codes); at += 4 {
		t.elems = append(t.elems, c.Dict().Text(binary.LittleEndian.Uint32(codes[at:])))
	}
	g.key = aggregate.AppendValue(g.key[:0], scalar.NewSet(t.elems), t.Type)
	n, err := g.table.Intern(t.index, g.key)
	if t.sets == nil {
		t.sets = map[string]int32{}
	}
	if err == nil && len(t.sets) < maxKnownSets {
		t.sets[string(codes)] = n
	}
	return n, err
}
