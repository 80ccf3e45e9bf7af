package storage

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

// PrepareImport is Prepare for a piece of Export. Its rows are stored verbatim: none is taken for a duplicate or for out of date.
func (s *Shard) PrepareImport(piece []byte) (*Prepared, error) {
	d := section.NewDecoder(piece)
	switch kind := d.Byte(); kind {
	case pieceChange:
		ch, err := change.Decode(d.Rest())
		if err != nil {
			return nil, err
		}
		p := s.begin(schema.MaxRowsPerShard)
		p.verbatim = true
		return p.prepare(ch.Parts)
	case pieceWatermarks:
		return s.prepareWatermarks(d)
	default:
		return nil, fmt.Errorf("%w: a piece of kind %d", change.ErrNewer, kind)
	}
}

func (s *Shard) prepareWatermarks(d *section.Decoder) (*Prepared, error) {
	orderedSince := d.Int()
	imported := watermarks{hashKey: change.HashKey{d.Uint(), d.Uint()}}
	if err := imported.decode(d); err != nil {
		return nil, err
	}
	keyed := !imported.hashKey.IsZero()
	if keyed && !s.HashKey().IsZero() && s.HashKey() != imported.hashKey {
		return nil, errors.New("the tombstones of two shards have different keys, so these cannot become one")
	}
	p := s.begin(0)
	if orderedSince != 0 {
		p.order.since = min(orderedSince, cmp.Or(s.orderedSince, orderedSince))
	}
	if keyed {
		p.setHashKey(imported.hashKey)
		p.steps = append(p.steps, keyedWatermarks(imported.log))
	} else {
		p.raised = imported
	}
	return p, nil
}

// keyedWatermarks is the step that enters watermarks which are under the shard's hash key already.
type keyedWatermarks []watermark

func (all keyedWatermarks) commit(s *Shard, _ *change.Result) {
	for _, m := range all {
		s.watermarks.raiseKeyed(m)
	}
	s.loadLastMark()
}
