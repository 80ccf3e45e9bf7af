package population

import (
	"context"

	"github.com/musterdb/muster/engine/exec/eval"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/scalar/exact"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/kernel"
	"github.com/musterdb/muster/storage/section"
)

// sumOfEvents finds plan.OverallSumOfEvents or plan.OverallAvgOfEvents.
func (r *run) sumOfEvents(x *plan.Overall) (scalar.Value, error) {
	ofShards := make([]eval.FloatTerms, len(r.views))
	if err := r.each(func(ctx context.Context, i int) error { return r.addTerms(ctx, i, &x.Ranked, &ofShards[i]) }); err != nil {
		return scalar.Value{}, r.announce(err)
	}
	var all eval.FloatTerms
	for i := range ofShards {
		all.Merge(&ofShards[i])
	}
	if err := joinSum(r, &all.Sum, exact.ReadFloatSum); err != nil {
		return scalar.Value{}, err
	}
	err := r.allGather(topicTerms, func(e *section.Encoder) { e.Uint(all.Count) }, func(d *section.Decoder) error {
		all.Count += d.Uint()
		return nil
	})
	switch {
	case err != nil || all.Count == 0:
		return scalar.Value{}, err
	case x.Fn == plan.OverallAvgOfEvents:
		return floatOr(all.Sum.Mean(all.Count))
	}
	return floatOr(all.Sum.Float64())
}

// addTerms adds the terms of the sums of the members in one shard.
func (r *run) addTerms(ctx context.Context, shard int, of *plan.Ranked, to *eval.FloatTerms) error {
	v := r.views[shard]
	by, err := eval.CompileBy(r.query, of.Among, of.By, r.schema, v, r.known[shard])
	if err != nil {
		return err
	}
	w := by.Worker()
	defer w.Close()
	for k := range v.Chunks() {
		members := make([]uint64, kernel.Words(v.ChunkLen(k)))
		if err := w.Bits(ctx, k, members); err != nil {
			return err
		}
		if err := w.AddTerms(ctx, k, members, to); err != nil {
			return err
		}
	}
	return nil
}
