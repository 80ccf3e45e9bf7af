package engine

import (
	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/exec/rows"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/schema"
)

// Contact reads one contact of the shard, through a pin: a long timeline keeps no writer waiting. ok is false
// if the shard does not hold it.
func (s *Shard) Contact(sch *schema.Schema, id []byte, clock int64, limit int) (c eval.Contact, ok bool, err error) {
	pin, err := s.Pin()
	if err != nil {
		return c, false, err
	}
	defer pin.Release()
	return eval.ReadContact(pin.View(), sch, id, clock, limit)
}

// Single answers a question for one contact, under the latch: nil if the shard does not hold it.
func (s *Shard) Single(one *rows.Single, id []byte) (row arrow.Record, err error) {
	err = s.Read(func(v *storage.View) error {
		row, err = one.Read(v, id)
		return err
	})
	return row, err
}
