package rows

import (
	"context"
	"sync/atomic"

	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/order"
	"github.com/musterdb/muster/engine/internal/idorder"
	"github.com/musterdb/muster/query/fastpath"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/schema"
)

// A page by id is ranked like any other statement with a limit. But the order of a chunk's ids tells which few rows lie between the
// page's start and the bound that earlier chunks have set, and the condition is evaluated only for these. A rare condition sets no
// bound, so its chunks are scanned as usual. The order only leaves rows out: the condition and the sorter still compare the ids.

// Page is a statement over contacts with ORDER BY id and a limit. Its shards share it.
type Page struct {
	desc       bool
	idTerm     int      // of the order; those before it test the id for null
	from, upTo [][]byte // ids that no match is below, or above
	hasRoom    func(bytes int64) bool

	isSparse atomic.Bool // the first rows of a chunk have not filled the page
	isRare   atomic.Bool // the last chunk that was evaluated whole had too few matches for its order to pay
}

// PageOf returns nil for any other statement. hasRoom is asked before an order is built.
func PageOf(q *plan.Query, hasRoom func(bytes int64) bool) *Page {
	if q.From != 0 || q.Limit <= 0 {
		return nil
	}
	for i, term := range q.Order {
		x := q.Items[term.Item].X
		if test, ok := x.(*plan.IsNull); ok && i == 0 && plan.IsContactID(test.X) { // of NULLS FIRST
			continue
		}
		if !plan.IsContactID(x) || !fastpath.On(fastpath.IDOrder) {
			return nil
		}
		p := &Page{desc: term.Desc, idTerm: i, hasRoom: hasRoom}
		p.addEnds(q.Where)
		return p
	}
	return nil
}

// addEnds finds the conjuncts that compare the id with a constant.
func (p *Page) addEnds(condition plan.Expr) {
	switch x := condition.(type) {
	case *plan.And:
		for _, term := range x.Terms {
			p.addEnds(term)
		}
	case *plan.Or:
		p.addEnds(onlyOpenTerm(x))
	case *plan.Cmp:
		if !x.Version {
			p.addEnd(x.X, x.Op, x.Y)
			p.addEnd(x.Y, x.Op.Flipped(), x.X)
		}
	}
}

// onlyOpenTerm returns the term of a disjunction whose others are FALSE, as in ($1 IS NULL OR id > $1); else nil.
func onlyOpenTerm(x *plan.Or) (open plan.Expr) {
	for _, term := range x.Terms {
		if isNeverTrue(term) {
			continue
		}
		if open != nil {
			return nil
		}
		open = term
	}
	return open
}

func isNeverTrue(x plan.Expr) bool {
	if test, ok := x.(*plan.IsNull); ok {
		tested, isConstant := plan.AsConst(test.X)
		return isConstant && !tested.Value.Null()
	}
	constant, isConstant := plan.AsConst(x)
	return isConstant && constant.Value.I == 0
}

func (p *Page) addEnd(x plan.Expr, op plan.CmpOp, y plan.Expr) {
	end, isConstant := plan.AsConst(y)
	switch {
	case !isConstant || end.Value.Kind != schema.KindText || !plan.IsContactID(x):
	case op == plan.Gt || op == plan.Ge:
		p.from = append(p.from, []byte(end.Value.S))
	case op == plan.Lt || op == plan.Le:
		p.upTo = append(p.upTo, []byte(end.Value.S))
	}
}

// narrow leaves out the rows beyond the page's ends, and beyond the bound of its sorters unless that is nil.
func (p *Page) narrow(c *idorder.Chunk, bound order.Key) {
	for _, id := range p.from {
		c.DropBelow(id)
	}
	for _, id := range p.upTo {
		c.DropAbove(id)
	}
	if bound == nil {
		return
	}
	for range p.idTerm {
		_, bound, _ = bound.Int(false)
	}
	if last, _ := bound.Text(p.desc); p.desc {
		c.DropBelow(last)
	} else {
		c.DropAbove(last)
	}
}

// paging is the ranking of a Page in one shard.
type paging struct {
	*ranking
	page  *Page
	index *idorder.Index
}

func (k paging) rankChunks(ctx context.Context) error {
	chunks := k.prog.Chunks()
	for chunk := range chunks {
		if k.page.desc { // ids often rise with the rows, and the first chunk should set a tight bound
			chunk = chunks - 1 - chunk
		}
		if err := k.Begin(ctx); err != nil {
			return err
		}
		source := k.Sources(chunk)
		source.Next()
		matches, err := k.matchesOf(source)
		if err == nil && kernel.Any(matches) {
			err = k.rank(ctx, source.Source(), matches)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// matchesOf returns rows of a chunk that satisfy the condition, among them all that may be on the page.
func (k paging) matchesOf(source *eval.SourceCursor) (matches []uint64, err error) {
	const (
		probedPages = 4 // a condition that a quarter of the contacts meet fills the page at once
		fewRows     = 1024
	)
	page, rows := k.page, source.Source().Len()
	if page.isRare.Load() {
		return k.scan(source)
	}
	ordered := k.index.Chunk(k.prog.View(), source.Source().Chunk(), page.hasRoom)
	if ordered == nil {
		return k.scan(source)
	}
	bound := k.sorter.Last()
	page.narrow(ordered, bound)
	if ordered.Len() == 0 {
		return nil, nil
	}
	limit := int(min(k.prog.Query().Limit, int64(rows)))
	marked := k.Words(rows)
	// cut drops the matches after the first limit, and says whether there were so many.
	cut := func() bool {
		if kernel.Count(matches) < limit {
			return false
		}
		reach, isFull := ordered.Reach(matches, limit, page.desc)
		ordered.Mark(marked, reach, page.desc)
		kernel.And(matches, marked)
		return isFull
	}

	if probed := probedPages * limit; ordered.Len() > 2*probed && !page.isSparse.Load() {
		ordered.Mark(marked, probed, page.desc)
		matches, err = source.MatchingAmong(marked)
		if err != nil || cut() {
			return matches, err
		}
		page.isSparse.Store(true)
	}
	if bound == nil && page.isSparse.Load() && ordered.Len() > fewRows { // marking them would cost more than a rare condition does
		matches, err = k.scan(source)
	} else {
		ordered.Mark(marked, rows, page.desc)
		matches, err = source.MatchingAmong(marked)
	}
	if err == nil {
		cut()
	}
	return matches, err
}

// scan evaluates a whole chunk, and tells the index what its order would have spared.
func (k paging) scan(source *eval.SourceCursor) ([]uint64, error) {
	before := k.TestedIDs()
	matches, err := source.Matching()
	if err != nil {
		return nil, err
	}
	spared := k.TestedIDs() - before + kernel.Count(matches)
	if k.prog.MayTakeLong() && k.sorter.Last() != nil {
		spared += source.Source().Len() / 4 // a slow condition costs at least so many comparisons
	}
	const rareShare = 1024
	k.page.isRare.Store(spared < source.Source().Len()/rareShare)
	k.index.Charge(source.Source().Chunk(), spared)
	return matches, nil
}
