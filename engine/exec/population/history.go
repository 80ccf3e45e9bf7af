package population

import (
	"context"

	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
)

// History returns, for each shard as a bit for each row, the contacts for which a question about recorded transitions is true. The
// bits may be fewer or more than the rows of the shard's view. It is not called by the pool's workers, so it may wait.
type History func(ctx context.Context, x *plan.History) ([][]uint64, error)

// recorded asks the history of each shard, and keeps the rows that are contacts of its view.
func (r *run) recorded(x *plan.History) ([]eval.Relative, error) {
	if r.history == nil {
		return nil, unknown(x)
	}
	shards, err := r.history(r.ctx, x)
	if err != nil {
		return nil, err
	}
	out := make([]eval.Relative, len(r.views))
	for i, v := range r.views {
		rows := shards[i]
		out[i].Bits = make([][]uint64, v.Chunks())
		for k := 0; k < v.Chunks() && k*kernel.RowWords < len(rows); k++ {
			bits := make([]uint64, kernel.Words(v.ChunkLen(k)))
			copy(bits, rows[k*kernel.RowWords:])
			if kernel.And(bits, v.Live(k)[:len(bits)]); kernel.Any(bits) {
				out[i].Bits[k] = bits
			}
		}
	}
	return out, nil
}
