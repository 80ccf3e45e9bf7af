package consent

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/cluster/node"
)

// The size at which a draft is stored. Its facts always fit into one command, so no fact is ever in only one of its rows.
const (
	fullRows  = 3000
	fullBytes = 300 << 10
)

func (d *draft) isFull() bool {
	return len(d.changed) >= min(fullRows, 2*pageSizeOf(d.ctx)) || d.bytes >= fullBytes
}

func (d *draft) flushIfFull() error {
	if !d.isFull() {
		return nil
	}
	return d.flush()
}

// flush stores the facts and what follows from them.
func (d *draft) flush() error {
	if err := d.judge(); err != nil {
		return cmp.Or(d.await(), err)
	}
	return d.commit()
}

// commit stores the draft as it is.
func (d *draft) commit() error {
	err := d.beginCommit()
	return cmp.Or(err, d.await())
}

// storing is a draft that the catalog is applying while the next one is made.
type storing struct {
	rows    map[int64]tables.Facts
	cached  map[addressOn]bool // the keys of persons too
	outcome chan error
}

// flushAheadIfFull is flushIfFull that does not wait. Until await, only row and judge may read the record.
func (d *draft) flushAheadIfFull() error {
	if !d.isFull() {
		return nil
	}
	if err := d.judge(); err != nil {
		return cmp.Or(d.await(), err)
	}
	return d.beginCommit()
}

// await returns when all that the draft has begun to store is stored.
func (d *draft) await() (err error) {
	if d.ahead.outcome != nil {
		err = <-d.ahead.outcome
		d.ahead, d.stored = storing{}, d.factsTable()
	}
	return err
}

func (d *draft) beginCommit() error {
	defer d.clear()
	if len(d.changed)+len(d.cached)+len(d.erasures) == 0 && !d.mustStore {
		return nil
	}
	commands, err := d.commands()
	if err := cmp.Or(d.await(), err); err != nil {
		return err
	}
	ahead := storing{d.rows, map[addressOn]bool{}, make(chan error, 1)}
	for table, rows := range d.cached {
		for _, row := range rows {
			ahead.cached[addressOn{table, row.key}] = true
		}
	}
	record, term, version := d.Record, d.term, d.stored.Version()
	go func() { ahead.outcome <- record.send(d.ctx, term, version, commands) }()
	d.ahead = ahead
	return nil
}

// commands has the facts in the first. What the caches cannot take there follows, and until then they count as stale.
func (d *draft) commands() (commands []catalog.RecordChange, _ error) {
	const commandBytes = 700 << 10
	var facts, removals []tables.Row
	for key := range d.changed {
		if row := d.rows[key]; len(row) > 0 {
			facts = append(facts, row.Row(key))
		} else {
			removals = append(removals, tables.RemovalRow(key))
		}
	}
	commands = append(commands, catalog.RecordChange{Erasures: encodeRows(d.erasures), Facts: encodeRows(tables.InStoredOrder(facts))})
	size := len(commands[0].Erasures) + len(commands[0].Facts)
	for _, table := range slices.Sorted(maps.Keys(d.cached)) {
		rows := make([]tables.Row, len(d.cached[table]))
		for i, cached := range d.cached[table] {
			rows[i] = cached.Row
		}
		for _, piece := range catalog.ChangeOfRefusals("", tables.InStoredOrder(rows)).Rows {
			if size > 0 && size+len(piece) > commandBytes {
				commands, size = append(commands, catalog.RecordChange{}), 0
			}
			last := &commands[len(commands)-1]
			last.Caches, size = append(last.Caches, catalog.TableChange{ID: table, Rows: piece}), size+len(piece)
		}
	}
	for i := range commands {
		stored := d.progress
		if i < len(commands)-1 && !stored.Stale {
			stored.Stale, stored.StaleBy = true, node.OriginOf(d.ctx)
		}
		text, err := json.Marshal(stored)
		if err != nil {
			return nil, err
		}
		commands[i].Removals, removals = encodeRows(append(removals, tables.ProgressRow(string(text)))), nil
	}
	return commands, nil
}

// send takes the version of the facts from which the commands were computed.
func (r Record) send(ctx context.Context, term, version uint64, commands []catalog.RecordChange) error {
	for i := range commands {
		if pages := smallPagesOf(ctx); pages.BeforeEach != nil {
			if err := pages.BeforeEach(); err != nil {
				return err
			}
		}
		commands[i].Version = version
		if err := node.ChangeRecord(ctx, r.node, r.schema(), term, &commands[i], i == len(commands)-1); err != nil {
			return err
		}
		version = r.factsTable().Version()
	}
	return nil
}

func encodeRows(rows []tables.Row) []byte {
	if len(rows) == 0 {
		return nil
	}
	return (&tables.Change{Rows: rows}).Encode()
}
