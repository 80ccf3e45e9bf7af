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
	outcome chan error
}

// mayCache says whether it may be changing the row of a key in some cache. A verdict is never computed without reading its key's facts.
func (s *storing) mayCache(key int64) bool {
	_, isRead := s.rows[key]
	return isRead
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
	ahead := storing{d.rows, make(chan error, 1)}
	record, term, version := d.Record, d.term, d.stored.Version()
	go func() { ahead.outcome <- record.send(d.ctx, term, version, commands) }()
	d.ahead = ahead
	return nil
}

// commands has the facts in the first. What the caches cannot take there follows, and until then they count as stale.
func (d *draft) commands() (commands []catalog.RecordChange, _ error) {
	const commandBytes = 700 << 10
	facts := make([]tables.RecordRow, 0, len(d.changed))
	var removals []tables.RecordRow
	for key := range d.changed {
		if row := d.rows[key].RecordRow(key); row.IsRemoval() {
			removals = append(removals, row)
		} else {
			facts = append(facts, row)
		}
	}
	commands = append(commands, catalog.RecordChange{Erasures: encodeRows(d.erasures), Facts: tables.EncodeRecordRows(facts)})
	room := commandBytes - len(commands[0].Erasures) - len(commands[0].Facts)
	for _, table := range slices.Sorted(maps.Keys(d.cached)) {
		for rows := d.cached[table]; len(rows) > 0; {
			some := firstRowsWithin(rows, room)
			if len(some) == 0 {
				commands, room = append(commands, catalog.RecordChange{}), commandBytes
				continue
			}
			last, piece := &commands[len(commands)-1], tables.EncodeRecordRows(some)
			last.Caches = append(last.Caches, catalog.TableChange{ID: table, Rows: piece})
			rows, room = rows[len(some):], room-len(piece)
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
		commands[i].Removals, removals = tables.EncodeRecordRows(append(removals, tables.ProgressRow(string(text)))), nil
	}
	return commands, nil
}

// firstRowsWithin returns as many rows as fit into one change of some bytes.
func firstRowsWithin(rows []tables.RecordRow, bytes int) []tables.RecordRow {
	for i, row := range rows {
		bytes -= row.Size()
		if bytes < 0 || i == tables.MaxChangeRows {
			return rows[:i]
		}
	}
	return rows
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
