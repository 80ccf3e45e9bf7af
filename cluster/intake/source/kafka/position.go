package kafka

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/musterdb/muster/cluster/catalog"
)

// position is a source's checkpoint. The catalog stores it as JSON, so the tags must not change.
type position struct {
	Topic   string  `json:"topic"`
	TopicID []byte  `json:"topic_id"`
	Stored  []int64 `json:"stored"` // by partition: all records before this offset are stored
	Seq     uint64  `json:"seq"`    // of the last block that was announced
	// Open is that block, until it is marked as stored. It begins at Stored.
	Open *announcement `json:"open,omitempty"`
	// Warned is the id of the obstacle at which the source last paused itself. If the source runs and meets that obstacle again, an
	// operator has resumed it, and so accepted the consequence.
	Warned string `json:"warned,omitempty"`
	// CaughtUp is a time in ms before which all committed records are stored. It is 0 unless the source has followed deletions.
	CaughtUp int64 `json:"caught_up,omitempty"`
}

// announcement is the write-ahead intent of a block: all that is needed to replay it exactly.
type announcement struct {
	Ends   []int64 `json:"ends"`           // by partition: the offset after the block
	Clock  int64   `json:"clock"`          // ms
	Digest uint64  `json:"digest"`         // of the records and of how they are mapped
	Cuts   uint64  `json:"cuts,omitempty"` // see source.Block.Ready
	// Ordered says that the rows carry their offsets. That moves the cuts, so a replay after an upgrade must not add them.
	Ordered bool `json:"ordered,omitempty"`
	// CaughtUp is that of the position once the block is stored.
	CaughtUp int64 `json:"caught_up,omitempty"`
}

func positionOf(src *catalog.Source) (p position, err error) {
	if len(src.Position) == 0 {
		return p, nil
	}
	err = json.Unmarshal(src.Position, &p)
	if err == nil && p.Open != nil && len(p.Open.Ends) != len(p.Stored) {
		err = errors.New("its block has other partitions")
	}
	if err != nil {
		return p, fmt.Errorf("the position in the catalog cannot be read: %w", err)
	}
	return p, nil
}

// withAnnouncement returns the position in which the previous block is stored and a new one is open.
func (p position) withAnnouncement(ends []int64, clock int64, digest uint64) position {
	p = p.withBlockStored()
	// The number follows the clock. If the catalog is recovered from an older copy than the groups, a plain counter would repeat numbers,
	// and the groups would drop new blocks. It also leaves a gap, so that a group which has a part of this block accepts no late part of
	// the previous one.
	p.Seq = max(p.Seq+2, uint64(max(clock, 0)))
	p.Open = &announcement{Ends: ends, Clock: clock, Digest: digest}
	return p
}

// withBlockStored returns the position after the open block.
func (p position) withBlockStored() position {
	if p.Open != nil {
		p.Stored = p.Open.Ends
		p.CaughtUp = max(p.CaughtUp, p.Open.CaughtUp)
		p.Open = nil
	}
	return p
}

// save writes a position to the catalog by compare-and-set. It fails with catalog.ErrStale if another consumer has moved it.
func (c *consumer) save(ctx context.Context, p position) error { return c.saveAndPause(ctx, p, "") }

// saveAndPause is save that also pauses the source, in the same command, if there is a reason.
func (c *consumer) saveAndPause(ctx context.Context, p position, reason string) error {
	sch := c.node.Catalog().BaseByID(c.source.Base)
	if sch == nil {
		return errSourceChanged
	}
	text, err := json.Marshal(p)
	if err != nil {
		return err
	}
	ch := &catalog.SourceChange{Name: c.source.Name, ID: c.source.ID, Moves: c.positionVersion, Position: text, Reason: reason}
	if err := c.node.ChangeSource(ctx, sch, catalog.OpAdvanceSource, ch); err != nil {
		return err
	}
	c.position = p
	c.positionVersion++
	return nil
}

// obstacle is an error that a source cannot get past without losing or duplicating records, so that an operator must decide.
type obstacle struct {
	id     string // the same whenever this obstacle is met
	reason string // for the operator; it says what RESUME SOURCE will do
}

func (o *obstacle) Error() string { return o.reason }

// pauseAt pauses the source, and records at which obstacle.
func (c *consumer) pauseAt(ctx context.Context, o *obstacle) error {
	warned := c.position
	warned.Warned = o.id
	err := c.saveAndPause(ctx, warned, o.reason)
	if err == nil {
		c.logger().Error("a source has paused itself", "reason", o.reason)
	}
	return err
}

// pauseUnlessResumed returns an obstacle, which makes the consumer pause the source. It returns nil if the source has paused at the same
// obstacle before and was resumed.
func (p position) pauseUnlessResumed(id, format string, args ...any) error {
	if p.Warned == id {
		return nil
	}
	return &obstacle{id, fmt.Sprintf(format, args...)}
}
