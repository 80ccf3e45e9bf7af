package kafka

import (
	"context"
	"fmt"
	"time"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake/source"
	"github.com/musterdb/muster/cluster/transport/broker"
)

// A compacted topic drops a tombstone some time after it was written, and its first offset need not move. So offsets cannot show that a
// deletion was missed. Time can: a source that follows deletions notes where the topic ends now and then, and is caught up to that moment
// once it has read so far. If that moment is longer ago than the topic keeps tombstones, the source pauses.

// missedTombstones is the id of that obstacle. It is stored.
const missedTombstones = "tombstones"

// Limits of the time between two looks at the end of the topic.
const (
	shortestGoalInterval = 250 * time.Millisecond
	longestGoalInterval  = time.Minute
)

// followsDeletions says whether a missed deletion would leave a source's data, or its parked messages, incomplete.
func followsDeletions(src *catalog.Source) bool {
	return source.OnDelete(&src.SourceDefinition) != source.OnDeleteIgnore
}

// progress is how far in time a fetcher has read. Its times are in ms.
type progress struct {
	now        func() int64
	compaction broker.Compaction
	caughtUp   int64   // every record that was committed by then has been read; 0 if that is not known yet
	sent       int64   // caughtUp as the last block had it
	goal       []int64 // the ends of the partitions at goalAt; nil once they are reached
	goalAt     int64
}

// advance moves caughtUp as far as some offsets allow, and returns an obstacle if that is too long ago.
func (p *progress) advance(ctx context.Context, reader *broker.Reader, offsets []int64) error {
	p.reach(offsets)
	interval := min(max(p.compaction.KeepsTombstones/4, shortestGoalInterval), longestGoalInterval)
	if p.goal == nil && p.now()-p.goalAt >= interval.Milliseconds() {
		err := p.setGoal(ctx, reader)
		if err != nil {
			return err
		}
		p.reach(offsets)
	}
	if p.goal == nil || p.now()-p.caughtUp <= p.compaction.KeepsTombstones.Milliseconds() {
		return nil
	}
	keeps := fmt.Sprintf("the topic is compacted and keeps tombstones for %s", p.compaction.KeepsTombstones)
	if p.compaction.IsAssumed {
		keeps = "the brokers do not say whether the topic is compacted, which would keep tombstones for a day by default"
	}
	const reason = "deletions may be missing: the source was last caught up at %s, and %s; " +
		"RESUME SOURCE goes on without them, so delete what the upstream table no longer has"
	return &obstacle{missedTombstones, fmt.Sprintf(reason, time.UnixMilli(p.caughtUp).UTC().Format(time.RFC3339), keeps)}
}

func (p *progress) setGoal(ctx context.Context, reader *broker.Reader) (err error) {
	p.goalAt = p.now()
	if p.caughtUp == 0 { // tombstones from before the first read delete nothing that it has stored
		p.caughtUp = p.goalAt
	}
	p.compaction, err = reader.Compaction(ctx)
	if err == nil {
		_, p.goal, _, err = reader.Bounds(ctx)
	}
	return err
}

func (p *progress) reach(offsets []int64) {
	if p.goal != nil && lagOf(offsets, p.goal) == 0 {
		p.caughtUp = p.goalAt
		p.goal = nil
	}
}

// isWorthSaving says whether a block without records should take caughtUp to the catalog. Otherwise a restart after a long silence of the
// topic would look like a long absence of the source.
func (p *progress) isWorthSaving() bool {
	return p.sent == 0 || p.caughtUp-p.sent >= max(p.compaction.KeepsTombstones/8, shortestGoalInterval).Milliseconds()
}

// acceptMissedTombstones starts afresh if the source has paused for missedTombstones, and was resumed.
func (c *consumer) acceptMissedTombstones(ctx context.Context) error {
	if c.position.Warned != missedTombstones {
		return nil
	}
	p := c.position
	p.Warned = ""
	p.CaughtUp = c.node.Wall()
	return c.save(ctx, p)
}

// decodeAfter is decode for a record of which the reader has expected to find an offset next. Debezium writes its tombstone directly after
// the delete event. If there is a gap, compaction has left only the tombstone, and that lacks the columns which the mapping may need.
func (d *decoder) decodeAfter(ctx context.Context, expected int64, r broker.Record) (decoded, error) {
	if d.envelope == nil || r.Value != nil || r.Offset <= expected || d.onDelete == source.OnDeleteIgnore {
		return d.decode(ctx, r)
	}
	key, err := d.frames.unwrap(ctx, r.Key)
	const problem = "the row with this key was deleted, and compaction has removed the delete event; if the row was stored, delete it"
	return decoded{object: key.data[:min(len(key.data), shownBytes)], problem: problem}, err
}
