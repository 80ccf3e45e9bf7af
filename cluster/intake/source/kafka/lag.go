package kafka

import (
	"context"
	"slices"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/wait"
)

// lagOf returns how many offsets lie between at and ends, summed over the partitions.
func lagOf(at, ends []int64) (lag int64) {
	for p := range min(len(at), len(ends)) {
		lag += max(0, ends[p]-at[p])
	}
	return lag
}

// earlier returns the earlier of two record times. A time that is not positive is unknown, and is ignored.
func earlier(a, b int64) int64 {
	if a <= 0 || b > 0 && b < a {
		return max(b, 0)
	}
	return a
}

// watchLag keeps the lag of a paused source up to date, until ctx ends or the brokers fail.
func (c *consumer) watchLag(ctx context.Context) error {
	var oldest int64 // the time of the record that has waited longest, once there is one
	for {
		b, err := c.fetchBounds(ctx)
		if err != nil {
			return err
		}
		at := c.resumeOffsets(b)
		lag := lagOf(at, b.committed)
		if oldest == 0 && lag > 0 {
			oldest = c.oldestFrom(ctx, at)
		}
		c.meter.SetLag(lag, oldest)
		if err := wait.For(ctx, c.locateEvery); err != nil {
			return err
		}
	}
}

// resumeOffsets returns the offsets at which the source would continue if it were resumed.
func (c *consumer) resumeOffsets(b bounds) []int64 {
	p, at := c.position, slices.Clone(b.first)
	switch from := c.resetPoint(); {
	case from == catalog.FromNow:
		return b.committed
	case from == "" && sameID(p.TopicID, c.layout.ID[:]):
		for i := range min(len(at), len(p.Stored)) {
			at[i] = max(at[i], p.Stored[i])
		}
	}
	return at
}

// oldestFrom returns the earliest time of the records that one read finds, or 0.
func (c *consumer) oldestFrom(ctx context.Context, at []int64) (oldest int64) {
	found, _ := c.reader.Read(ctx, at, 0) // what is wrong with a partition shows when the source runs
	for _, got := range found {
		for _, r := range got.Records {
			oldest = earlier(oldest, r.Time)
		}
	}
	return oldest
}
