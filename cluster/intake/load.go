package intake

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/marketing/consent"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// OpenLoad begins a load, or returns its checkpoint.
func (w *Writer) OpenLoad(ctx context.Context, base, key string, again bool) (catalog.Load, error) {
	sch, err := w.node.Schema(base)
	if err != nil {
		return catalog.Load{}, err
	}
	before, _ := w.node.Catalog().Load(loadKey(sch, key))
	l, err := w.node.OpenLoad(ctx, sch.Base, loadKey(sch, key), again)
	if err == nil {
		err = w.fenceRun(ctx, sch, &before, &l)
	}
	l.Traceable = true // the client of 0.3.0 keeps no trace without it
	return l, err
}

// fenceRun fences a superseded run. A killed client may have blocks in flight, which could otherwise arrive after the new run has
// found their rows missing.
func (w *Writer) fenceRun(ctx context.Context, sch *schema.Schema, before, now *catalog.Load) error {
	if !before.CutOff() || before.Producer == now.Producer {
		return nil
	}
	return w.node.Fence(ctx, sch, batchOf(sch, cmp.Or(before.FirstProducer, before.Producer), 0))
}

// batchOf returns the id by which Raft groups deduplicate a load's block.
func batchOf(sch *schema.Schema, producer, block uint64) node.Batch {
	return node.Batch{Producer: producerOf("load", sch, fmt.Sprint(producer)), Seq: block, Purpose: command.ForLoad}
}

func loadKey(sch *schema.Schema, key string) string { return fmt.Sprintf("%d/%s", sch.Base, key) }

// AdvanceLoad records a load's announced blocks and its checkpoint. Marking the load done also ends its operation, unless to.Holds
// is set.
func (w *Writer) AdvanceLoad(ctx context.Context, base string, to *catalog.LoadChange) (catalog.Load, error) {
	sch, err := w.node.Schema(base)
	if err != nil {
		return catalog.Load{}, err
	}
	before, known := w.node.Catalog().LoadOf(to.Producer)
	if known && before.Base != sch.Base { // the caller's roles are those on this base
		return catalog.Load{}, w.checkLoad(sch, to.Producer)
	}
	l, err := w.node.AdvanceLoad(ctx, to)
	if err == nil {
		err = w.fenceRun(ctx, sch, &before, &l)
	}
	if err == nil && (l.Done || l.Producer != to.Producer) {
		w.finders.End(ctx, to.Producer)
	}
	if err == nil && l.Done && !to.Holds {
		_, err = w.node.CloseOperation(ctx, sch, Running{Key: l.Key}.Operation(sch.OriginID()).ID)
	}
	return l, err
}

// Block is one block of a load: an encoded change, made under a version of the schema.
type Block struct {
	Producer uint64
	Number   uint64
	Schema   uint64
	Change   []byte
	Silent   bool // no trigger sends the transitions of its load
	Replaces bool // it may remove events
	// KeepOptOuts has the attributes that this option of its COPY names, as a JSON array. It is empty without that option.
	KeepOptOuts string
	// Horizon is that of its load. Without one, the rows are stored under their ids whatever has happened to those.
	Horizon node.Horizon
}

// LoadBlocks writes blocks of one load in order. It is idempotent. After an error some blocks may be committed; resending them one
// by one shows which.
func (w *Writer) LoadBlocks(ctx context.Context, base string, blocks []Block) ([]*Result, error) {
	sch, err := w.node.Schema(base)
	if err != nil {
		return nil, err
	}
	for _, b := range blocks {
		if err := w.checkLoad(sch, b.Producer); err != nil {
			return nil, err
		}
	}
	if len(blocks) > 0 {
		ctx = w.withLoad(ctx, sch, blocks[0])
		ctx = identity.Of(w.node, sch).ResolvedAt(ctx, blocks[0].Horizon, identity.FillGaps)
	}
	all := make([]node.Block, len(blocks))
	errs := make([]error, len(blocks))
	for i := range all {
		all[i].Memory = blockMemories.Get().(*change.Memory)
		defer blockMemories.Put(all[i].Memory)
	}
	memory := w.node.NewUpload()
	defer memory.Close()
	allow := blockBudget(memory)
	// All blocks are validated before any is written, so a malformed request changes nothing.
	var decoding sync.WaitGroup
	for i, b := range blocks {
		decoding.Go(func() { errs[i] = w.decodeBlock(sch, b, &all[i], allow) })
	}
	decoding.Wait()
	for _, err := range errs {
		if err != nil {
			return nil, err
		}
	}
	kept := make([]uint64, len(blocks))
	for i, b := range blocks {
		if err := w.keepOrder(ctx, sch, all[i].Change.Parts...); err != nil {
			return nil, err
		}
		kept[i], err = w.keepOptOuts(ctx, sch, b, all[i].Change)
		if err != nil {
			return nil, err
		}
	}
	ctx, lifts := consent.CountLifts(ctx)
	done, err := w.node.WriteBlocks(ctx, sch, all)
	out := make([]*Result, len(done))
	for i, res := range done {
		w.wrote(res.Result, len(res.Rejected))
		in := &upload{total: &Result{
			Created: res.Created, Updated: res.Updated, Events: res.Events, Duplicates: res.Duplicates, Objects: res.Objects, Repeated: res.Repeated, Missing: res.Missing,
			Skipped: res.Skipped, Outdated: res.Outdated, Removed: res.Removed, Erased: int64(res.Erased),
			Table: tableOf(sch, all[i].Change), KeptOptOuts: kept[i],
		}}
		in.countRefused(res.Rejected)
		out[i] = in.total
	}
	if len(out) > 0 { // the blocks are recorded together
		out[0].Lifted = lifts.Contacts()
	}
	return out, err
}

// keepOptOuts applies Block.KeepOptOuts to the decoded rows, and returns how many of them would have ended an opt-out.
func (w *Writer) keepOptOuts(ctx context.Context, sch *schema.Schema, b Block, rows *change.Change) (total uint64, _ error) {
	var attributes []string
	if b.KeepOptOuts != "" && json.Unmarshal([]byte(b.KeepOptOuts), &attributes) != nil {
		return 0, diag.New(diag.Invalid, diag.Span{}, "the keep_opt_outs of a block is a JSON array of names")
	}
	for _, attribute := range slices.Compact(slices.Sorted(slices.Values(attributes))) {
		kept, err := consent.Of(w.node, sch).KeepOptOuts(ctx, rows.Parts, attribute)
		if err != nil {
			return 0, err
		}
		total += kept
	}
	return total, nil
}

// tableOf returns the name of the table that a change writes to.
func tableOf(sch *schema.Schema, ch *change.Change) string {
	for _, p := range ch.Parts {
		var id schema.EventID
		switch p := p.(type) {
		case *change.Track:
			id = p.Event
		case *change.Objects:
			id = p.Event
		case *change.DeleteEvents:
			id = p.Event
		}
		if ev, ok := sch.EventByID(id); ok {
			return ev.Name
		}
	}
	return "contacts"
}

// blockMemories pools the arenas of decoded blocks.
var blockMemories = sync.Pool{New: func() any { return new(change.Memory) }}

// maxBlockMemory bounds the decoded size of one request's blocks. The encoded size is no bound, because repeated values compress
// to nothing.
const maxBlockMemory = 512 << 20

var errLargeBlocks = diag.New(diag.Limit, diag.Span{}, "the blocks of the request take more than %d MiB of memory when they are unpacked", maxBlockMemory>>20).
	WithHint("send fewer blocks at once")

// blockBudget returns the memory allowance that a request's decoders share. It is safe for concurrent use.
func blockBudget(account reserve.Account) (allow func(bytes int) error) {
	var mu sync.Mutex
	budget := reserve.Budget{Limit: maxBlockMemory, Over: errLargeBlocks, Lease: reserve.Lease{Account: account}}
	return func(bytes int) error {
		mu.Lock()
		defer mu.Unlock()
		return budget.Take(bytes)
	}
}

// decodeBlock reads a block and makes sure that it may be written.
func (w *Writer) decodeBlock(sch *schema.Schema, b Block, to *node.Block, allow func(bytes int) error) error {
	to.Memory.Reset()
	ch, parts, err := change.DecodeParts(to.Memory, b.Change, allow)
	if err != nil && !errors.Is(err, change.ErrBytes) {
		return err
	}
	if err == nil {
		err = w.checkBlock(sch, ch, b.Replaces)
	}
	if err != nil {
		return diag.New(diag.Invalid, diag.Span{}, "block %d cannot be taken: %v", b.Number, err)
	}
	if name, ok := checkFieldsExist(sch, ch); !ok {
		return diag.New(diag.Conflict, diag.Span{}, "%s that the file is loaded into was dropped while the load ran", name).
			WithHint("make it again, or leave it out of the mapping, and run the COPY again")
	}
	to.Change = ch
	to.Parts = parts
	to.Batch = batchOf(sch, w.node.Catalog().FirstProducer(b.Producer), b.Number)
	return nil
}

// checkLoad verifies that producer belongs to a load of this base. If the base was recreated under the same name, the ids in the
// blocks would mean different attributes.
func (w *Writer) checkLoad(sch *schema.Schema, producer uint64) error {
	l, ok := w.node.Catalog().LoadOf(producer)
	switch {
	case !ok || l.Base != sch.Base:
		return diag.New(diag.Conflict, diag.Span{}, "the load is not one of base %q: it was begun again, or the base was dropped and made anew while it ran", sch.Name).
			WithHint("run the COPY once more")
	case l.Resharded:
		return diag.New(diag.Conflict, diag.Span{}, "this COPY was interrupted before base %q got another spread, and cannot resume: some rows from row %d on may be stored", sch.Name, l.Rows+1).
			WithHint("load only the missing rows, or delete what it has stored and run it with AGAIN")
	}
	return nil
}

// checkFieldsExist checks that the schema still has everything that ch writes to. If not, it describes what was dropped.
func checkFieldsExist(sch *schema.Schema, ch *change.Change) (what string, ok bool) {
	for _, p := range ch.Parts {
		switch p := p.(type) {
		case *change.Upsert:
			for i := range p.Cols {
				_, is := sch.AttrByID(schema.AttrID(p.Cols[i].ID))
				if _, was := sch.Conversion(0, p.Cols[i].ID); !is && !was {
					return "an attribute", false
				}
			}
		case *change.Track:
			if ev, ok := sch.EventByID(p.Event); !ok {
				return "the event type", false
			} else if !hasProps(sch, ev, p.Props) {
				return "a property", false
			}
		case *change.Objects:
			if ev, ok := sch.EventByID(p.Event); !ok {
				return "the type of objects", false
			} else if !hasProps(sch, ev, p.Props) {
				return "a property", false
			}
		}
	}
	return "", true
}

// hasProps says whether ev still has all properties of cols, even if their types have changed.
func hasProps(sch *schema.Schema, ev *schema.EventType, cols []change.Column) bool {
	for i := range cols {
		_, is := ev.PropByID(schema.PropID(cols[i].ID))
		if _, was := sch.Conversion(ev.ID, cols[i].ID); !is && !was {
			return false
		}
	}
	return true
}

// checkBlock refuses what a correct client would not send: parts other than plain rows, and events with impossible times.
func (w *Writer) checkBlock(sch *schema.Schema, ch *change.Change, replaces bool) error {
	latest := w.node.Clock(sch) + schema.MaxAheadOfClock.Milliseconds()
	for _, p := range ch.Parts {
		if isMessage(p) {
			return errors.New("a block holds the rows of a file, not messages")
		}
		switch p := p.(type) {
		case *change.Upsert:
			if p.IntegerIDs != nil {
				return errors.New("a block has the ids of contacts as texts")
			}
			if slices.ContainsFunc(p.Cols, increments) {
				return errors.New("a block sets values, and does not add to them")
			}
			if slices.ContainsFunc(p.Cols, func(c change.Column) bool { return sch.HidesMembers(schema.AttrID(c.ID)) }) {
				return errors.New("a block does not change the members of a segment")
			}
		case *change.Objects:
			if p.Delete {
				return errors.New("a block removes objects")
			}
			if p.If != change.Always {
				return errors.New("a block stores objects without a condition")
			}
		case *change.DeleteEvents:
			if ev, ok := sch.EventByID(p.Event); !replaces || ok && ev.Object {
				return errors.New("a block holds rows, and removes events only in a load that replaces some")
			}
		case *change.Track:
			if (p.Corrects || p.Check.MayReplace()) && !replaces || slices.ContainsFunc(p.Props, change.IsHidden) {
				return errors.New("a block has no hidden properties, and corrects events only in a load that replaces some")
			}
			for _, t := range p.Times {
				if t < 0 || t > latest {
					return fmt.Errorf("an event is at %d ms, outside of what may have happened", t)
				}
			}
		default:
			return fmt.Errorf("a block holds rows, not a %T", p)
		}
	}
	return nil
}

// isMessage says whether a part has what only sources write. The times of contacts and objects may come from the option time.
func isMessage(p change.Part) bool {
	messages := change.MessagesOf(p)
	if _, isEvents := p.(*change.Track); isEvents || messages == nil {
		return change.NeedsOrder(p)
	}
	undated := *messages
	undated.Times = nil
	undated.AreVersions = false
	return undated.Any()
}

// increments says whether a column computes with stored values, which a row error could leak. A set union leaks nothing.
func increments(c change.Column) bool {
	return slices.Contains(c.Ops, change.OpAdd) && c.Type.Kind != schema.KindSet || slices.Contains(c.Ops, change.OpRemove)
}

// LoadRows takes a block of a load of a look-up: the bytes of a tables.Change. Sending it again changes nothing.
func (w *Writer) LoadRows(ctx context.Context, base, lookup string, b Block) (*Result, error) {
	sch, err := w.node.Schema(base)
	if err != nil {
		return nil, err
	}
	if err := w.checkLoad(sch, b.Producer); err != nil {
		return nil, err
	}
	return w.storeRows(w.withLoad(ctx, sch, b), base, lookup, b)
}

func (w *Writer) storeRows(ctx context.Context, base, lookup string, b Block) (*Result, error) {
	sch, err := w.store.Schema(base)
	if err != nil {
		return nil, err
	}
	t, ok := sch.Table(lookup, false)
	if !ok {
		return nil, diag.New(diag.Conflict, diag.Span{}, "the look-up %s that the file is loaded into was dropped while the load ran", phrase.Name(lookup)).
			WithHint("make it again and run the COPY again")
	}
	pieces, err := tables.Split(b.Change)
	if err == nil && tables.Removes(b.Change) {
		err = errors.New("a block removes rows")
	}
	if err != nil {
		return nil, diag.New(diag.Invalid, diag.Span{}, "block %d cannot be taken: %v", b.Number, err)
	}
	done, err := w.store.ChangeEncodedRows(ctx, sch.Base, t.ID, pieces)
	return &Result{Created: done.Created, Updated: done.Updated, Table: t.Name}, err
}
