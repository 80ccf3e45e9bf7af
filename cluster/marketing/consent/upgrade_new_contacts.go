package consent

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/text"
)

// A new contact withdraws nothing. It concerns a channel only if the record knows its id or its address, if it shares that address, or
// if a merge has overtaken its row. So a large write finds its new contacts once for all channels, reads each kind of address once, and
// gives a channel only those few rows.

// fewRows is the size below which a write that is no load saves nothing by a further read.
const fewRows = 32

// contactsWrite follows one write for all channels.
type contactsWrite struct {
	Record
	writes []*consentWrite
	// newRows are those whose contacts did not exist before the write, and newIDs their ids.
	newRows   []writtenRow
	newIDs    []string
	addresses map[string]*newAddresses // by the attribute
}

// newAddresses is what the channels with one address know of the new contacts. Each field is nil until one of them needs it.
type newAddresses struct {
	taken  map[int64][]string // the holders before the write
	stored []contact          // by row
	shared map[int64]bool     // after the write; it may have too many
}

func (w *contactsWrite) begin(ctx context.Context, channels []*channel, rows []writtenRow, isLoad bool) (err error) {
	mayCreate := slices.ContainsFunc(rows, func(row writtenRow) bool { return !row.part.Existing })
	if mayCreate && (isLoad || len(rows) >= fewRows) {
		rows, err = w.setNewAside(ctx, rows)
		if err != nil {
			return err
		}
	}
	for _, ch := range channels {
		write := &consentWrite{channel: ch, writer: node.WriterOf(ctx), isLoad: isLoad, rows: ch.ownRows(rows)}
		w.addresses[ch.definition.Address] = cmp.Or(w.addresses[ch.definition.Address], new(newAddresses))
		var taken []int64
		if !isLoad && w.newRows != nil && ch.hasDeclines() {
			taken, err = w.findTaken(ctx, ch)
		}
		if err == nil && len(write.rows)+len(taken) > 0 {
			err = write.begin(ctx, taken)
		}
		if err != nil {
			return err
		}
		w.writes = append(w.writes, write)
	}
	return nil
}

// ownRows returns those that may change the channel's address or consent.
func (ch *channel) ownRows(rows []writtenRow) []writtenRow {
	attrs := ch.attributes()
	return slices.DeleteFunc(slices.Clone(rows), func(row writtenRow) bool { return !row.mayChangeAny(attrs) })
}

// setNewAside returns the rows of existing contacts. It overwrites rows.
func (w *contactsWrite) setNewAside(ctx context.Context, rows []writtenRow) (existing []writtenRow, _ error) {
	ids := idsOf(rows)
	known, err := w.node.Known(linearizable(ctx), w.schema(), ids)
	if err != nil || !slices.Contains(known, false) {
		return rows, err
	}
	w.newRows = rows[:0]
	w.newIDs = ids[:0]
	for i, row := range rows {
		if known[i] {
			existing = append(existing, row)
			continue
		}
		w.newRows = append(w.newRows, row)
		w.newIDs = append(w.newIDs, row.id)
	}
	return existing, nil
}

// findTaken returns the keys of the new rows' addresses that other contacts have.
func (w *contactsWrite) findTaken(ctx context.Context, ch *channel) ([]int64, error) {
	known := w.addresses[ch.definition.Address]
	if known.taken == nil {
		reader, err := ch.newRowReader()
		if err != nil {
			return nil, err
		}
		keys := make([]int64, 0, len(w.newRows))
		for _, row := range w.newRows {
			if key := scalar.AddressOf(text.Bytes(reader.readAddress(row))).Key; key != 0 {
				keys = append(keys, key)
			}
		}
		known.taken, err = ch.holders(ctx, keys)
		if err != nil {
			return nil, err
		}
	}
	return slices.Collect(maps.Keys(known.taken)), nil
}

func (w *contactsWrite) end(ctx context.Context) (err error) {
	if w.newRows != nil { // another node may have recorded a choice about one of them
		err = w.node.SyncCatalog(ctx)
	}
	for _, write := range w.writes {
		err = cmp.Or(err, w.addConcerned(ctx, write))
		if len(write.rows) > 0 {
			err = cmp.Or(err, write.end(ctx))
		}
	}
	return err
}

// addConcerned gives a channel the new rows that may change its table.
func (w *contactsWrite) addConcerned(ctx context.Context, write *consentWrite) error {
	if w.newRows == nil {
		return nil
	}
	attrs := write.attributes()
	if !slices.ContainsFunc(w.newRows, func(row writtenRow) bool { return row.writesAny(attrs) }) {
		return nil
	}
	isRecorded := write.refusals().KeyTest(len(w.newRows))
	isAddressConcerned, err := w.addressTest(ctx, write.channel, isRecorded)
	if err != nil {
		return err
	}
	for i, row := range w.newRows {
		if (isRecorded(personKey(row.id)) || isAddressConcerned(i)) && row.writesAny(attrs) {
			write.addNew(row)
		}
	}
	return nil
}

// addressTest returns a test of whether a new row may change the choices of its address.
func (w *contactsWrite) addressTest(ctx context.Context, ch *channel, isRecorded func(key int64) bool) (func(row int) bool, error) {
	switch {
	case ch.definition.ConsentOfContact:
		return func(int) bool { return false }, nil
	case !ch.isIndexed():
		return func(int) bool { return true }, nil
	}
	known := w.addresses[ch.definition.Address]
	return func(row int) bool {
		isGone := !known.stored[row].exists()
		a := known.stored[row].Address
		return isGone || known.shared[a.Key] || isRecorded(a.Key) || a.Spelled != a.Key && isRecorded(a.Spelled)
	}, w.readAddresses(ctx, ch, known)
}

// readAddresses reads what a channel needs after the write, and no earlier one has read.
func (w *contactsWrite) readAddresses(ctx context.Context, ch *channel, known *newAddresses) error {
	ctx = linearizable(ctx)
	var err error
	if known.stored == nil {
		known.stored, err = ch.read(ctx, w.newIDs)
	}
	if err != nil || known.shared != nil || !ch.hasDeclines() {
		return err
	}
	keys := make([]int64, len(known.stored))
	for i, r := range known.stored {
		keys[i] = r.Address.Key
	}
	known.shared, err = ch.maybeShared(ctx, keys)
	return err
}
