package groupby

import (
	"encoding/binary"
	"slices"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/vector"
	"github.com/musterdb/muster/engine/internal/scan"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/storage/schema"
)

// term is a term of GROUP BY in one run. It gives rows the numbers that the table has for their values.
type term struct {
	*rowExpr
	index int
	bufs  *codeBufs // of its coder

	texts  codeCache // of its values
	inputs codeCache // of the text that it is a function of

	contacts contactCache // if it is the contact

	isCoded bool              // the chunk table has its codes in place of numbers
	dict    vector.Dictionary // of these codes, once a row has had a text

	known []int32          // by the code of the coder: the number plus 1, or 0 until it is needed
	sets  map[string]int32 // of a stored SET: the numbers by the codes of the texts, so that each combination is put in order once
	elems []string         // scratch
}

func (g *grouper) newTerms() {
	g.terms = make([]term, len(g.prog.terms))
	for i := range g.terms {
		g.terms[i] = term{rowExpr: &g.prog.terms[i], index: i}
	}
	if g.prog.unnest >= 0 {
		g.unnested = &unnested{}
	}
	for _, k := range g.prog.coders {
		b := g.codeBufs()
		for _, i := range k.terms {
			g.terms[i].bufs = b
		}
	}
}

// forgetNumbers drops what is cached of the numbers of the table. Those of contacts stay: they end with their chunk, and the table
// must not be asked for one twice.
func (g *grouper) forgetNumbers() {
	if g.unnested != nil {
		clear(g.unnested.known)
	}
	for i := range g.terms {
		t := &g.terms[i]
		clear(t.known)
		clear(t.sets)
	}
	for i := range g.feeds {
		g.feeds[i].lastSlots = vector.CodeTables{}
	}
	g.forgetCodes()
	g.cached = 0
}

// forgetCodes empties each codeCache.
func (g *grouper) forgetCodes() {
	for i := range g.terms {
		g.terms[i].texts.forget()
		g.terms[i].inputs.forget()
	}
	for i := range g.feeds {
		g.feeds[i].texts.forget()
	}
}

// ofCode returns the number of the term's value for a code of its coder.
func (t *term) ofCode(g *grouper, code int) (n int32, err error) {
	k := t.coder
	if t.known == nil {
		t.known = make([]int32, k.codes)
	}
	if n := t.known[code]; n > 0 {
		return n - 1, nil
	}
	key := func() (_ []byte, err error) {
		g.key, err = k.appendKey(g.key[:0], t.rowExpr, code)
		return g.key, err
	}
	if k.dict == nil && k.cond == nil && k.sets == nil && code != k.null() && k.evaluates(t.rowExpr) {
		n, err = g.table.NumberBy(t.index, k.value(code).I, key)
	} else if _, err = key(); err == nil {
		n, err = g.table.Number(t.index, g.key)
	}
	if err == nil {
		t.known[code] = n + 1
	}
	return n, err
}

// numberCodes sets numbers[i] to ofCode of codes[i], of which there are at most slotStride.
func (t *term) numberCodes(g *grouper, numbers []int32, codes []int) (err error) {
	if err := t.numberComputed(g, codes); err != nil {
		return err
	}
	for i, code := range codes {
		if code < len(t.known) && t.known[code] > 0 {
			numbers[i] = t.known[code] - 1
		} else if numbers[i], err = t.ofCode(g, code); err != nil {
			return err
		}
	}
	return nil
}

// number sets numbers[row] for the rows of a source. set is the one that they are in, if the term is sets.
func (t *term) number(g *grouper, s *eval.Source, rows selection, set int, numbers []int32) error {
	defer g.w.Release(g.w.Mark())
	switch {
	case t.index == g.prog.unnest:
		g.unnested.take(numbers, rows.list)
		return nil
	case t.isCoded:
		t.byCode(g, s, rows, numbers)
		return nil
	case t.coder != nil && t.coder.sets != nil:
		n, err := t.ofCode(g, set)
		fill(numbers, rows.mask, n)
		return err
	case t.coder != nil:
		codes := t.bufs.flat
		if t.coder.terms[0] == t.index { // the others of the coder come later, and find the codes there
			var err error
			if codes, err = t.coder.flatten(g.w, s, rows.mask, t.bufs); err != nil {
				return err
			}
		}
		return t.byCoder(g, codes[:s.Len()], rows.list, numbers)
	case t.IsID:
		return t.numberContacts(g, s.Chunk(), contactsOf(s), rows.list, numbers)
	case t.function != nil:
		return t.byFunction(g, s, rows, numbers)
	}
	return t.evaluate(g, s, rows, numbers)
}

// evaluate numbers rows by computing the term for each.
func (t *term) evaluate(g *grouper, s *eval.Source, rows selection, numbers []int32) error {
	if t.values != nil {
		v, err := t.values.Read(g.w, s, rows.mask)
		if err != nil {
			return err
		}
		if v != nil {
			return t.byVector(g, v, rows, numbers)
		}
	}
	return t.rowByRow(g, s, rows, numbers)
}

func fill(numbers []int32, mask []uint64, n int32) {
	for i := range scan.RowsOf(mask) {
		numbers[i] = n
	}
}

// byCoder numbers rows by the codes of the term's coder.
func (t *term) byCoder(g *grouper, codes []uint16, rows []uint32, numbers []int32) error {
	if t.known == nil {
		t.known = make([]int32, t.coder.codes)
	}
	return numberByCode(g, t.known, numbers, codes, rows, func(firsts []uint32) error {
		var fresh [slotStride]int
		for some := range slices.Chunk(firsts, slotStride) {
			for i, row := range some {
				fresh[i] = int(codes[row])
			}
			if err := t.numberCodes(g, g.found[:], fresh[:len(some)]); err != nil {
				return err
			}
			for i, row := range some {
				numbers[row] = g.found[i]
			}
		}
		return nil
	})
}

// numberContacts numbers rows by their contacts' ids, each of which is looked at once. contacts has for each row its contact's row in
// the chunk.
func (t *term) numberContacts(g *grouper, chunk int, contacts []uint16, rows []uint32, numbers []int32) error {
	ids := g.prog.View().IDColumn(chunk)
	return t.contacts.number(g, chunk, numbers, contacts, rows, func(firsts []uint32) error {
		var theirRows [aggregate.ProbeBatch]uint32
		for some := range slices.Chunk(firsts, len(theirRows)) {
			for i, row := range some {
				theirRows[i] = uint32(contacts[row])
			}
			if err := g.numberIDs(g.table, t.index, g.batchNumbers[:], ids, theirRows[:len(some)]); err != nil {
				return err
			}
			for i, row := range some {
				numbers[row] = g.batchNumbers[i]
			}
		}
		return nil
	})
}

// numberBatch returns a function that numbers texts as values of the term, in the table that has these values.
func (t *term) numberBatch(g *grouper) func([]int32, *aggregate.TextBatch) error {
	table := g.table
	if t.isCoded {
		table = g.result
	}
	return func(numbers []int32, batch *aggregate.TextBatch) error {
		return table.NumberTexts(t.index, numbers, batch)
	}
}

// byVector numbers rows by their values.
func (t *term) byVector(g *grouper, v *vector.Vector, rows selection, numbers []int32) error {
	rows, null := g.split(v.Len(), rows, v.Valid)
	if null != nil {
		n, err := g.table.Number(t.index, aggregate.AppendNull(g.key[:0]))
		if err != nil {
			return err
		}
		fill(numbers, null, n)
	}
	switch {
	case len(rows.list) == 0:
		return nil
	case v.Kind == schema.KindText:
		return t.texts.number(g, numbers, v, rows.list, func(rows []uint32) error {
			return g.numberTexts(numbers, v, rows, t.numberBatch(g))
		})
	case v.Den == nil && v.Width() == 1:
		return t.byByte(g, v, rows.list, numbers)
	case v.Den == nil:
		if err := g.table.ExpectWords(t.index, v.Lo, v.Hi, g.prog.rows); err != nil {
			return err
		}
		return g.table.NumberWords(t.index, numbers, g.w.Ints(v), rows.list)
	}
	for _, row := range rows.list {
		var err error
		g.key = aggregate.AppendValue(g.key[:0], v.Value(int(row)), t.Type)
		if numbers[row], err = g.table.Number(t.index, g.key); err != nil {
			return err
		}
	}
	return nil
}

// byByte numbers rows whose values take a byte, as most counts do. The table is asked once for each value.
func (t *term) byByte(g *grouper, v *vector.Vector, rows []uint32, numbers []int32) error {
	var known [256]int32
	bytes, words := v.U8(), vector.Buffer[int64](&g.w.Scratch, v.Len())
	return numberByCode(g, known[:], numbers, bytes, rows, func(firsts []uint32) error {
		for _, row := range firsts {
			words[row] = v.Base() + int64(bytes[row])
		}
		return g.table.NumberWords(t.index, numbers, words, firsts)
	})
}

// rowByRow numbers rows by what package scalar makes of each.
func (t *term) rowByRow(g *grouper, s *eval.Source, rows selection, numbers []int32) error {
	lines, err := g.w.AppendTimelines(nil, &t.Expr, s, rows.mask)
	if err != nil {
		return err
	}
	defer g.w.Free(lines)
	r := g.w.Row(lines)
	number := t.ofRow
	if t.Stored != nil && t.Type.Kind == schema.KindSet {
		number = t.ofSet
	}
	for _, row := range rows.list {
		r.MoveTo(s, int(row))
		if numbers[row], err = number(g, &r); err != nil {
			return err
		}
		if err := g.w.Check(); err != nil {
			return err
		}
	}
	return nil
}

func (t *term) ofRow(g *grouper, r *eval.Row) (int32, error) {
	v, err := t.Scalar.Value(r)
	if err != nil {
		return 0, err
	}
	g.key = aggregate.AppendValue(g.key[:0], v, t.Type)
	return g.table.Number(t.index, g.key)
}

// maxKnownSets is the number of different sets that a term remembers, and maxKnownSet the length of their codes in bytes.
const (
	maxKnownSets = 1 << 16
	maxKnownSet  = 256
)

// ofSet is ofRow of a stored SET. All its chunks in a shard have one dictionary.
func (t *term) ofSet(g *grouper, r *eval.Row) (int32, error) {
	c, i := r.Column(t.Stored), r.Index()
	if c == nil || i >= c.Len() || c.Null(i) || 4*c.SetLen(i) > maxKnownSet {
		return t.ofRow(g, r)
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
	n, err := g.table.Number(t.index, g.key)
	if t.sets == nil {
		t.sets = map[string]int32{}
	}
	if err == nil && len(t.sets) < maxKnownSets {
		t.sets[string(codes)] = n
	}
	return n, err
}
