package kafka

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/musterdb/muster/cluster/catalog"
)

// position is how far a source has read. The catalog has it as JSON.
type position struct {
	Topic   string  `json:"topic"`
	TopicID []byte  `json:"topic_id"`
	Stored  []int64 `json:"stored"` // by partition: all records before this offset are stored
	Seq     uint64  `json:"seq"`    // of the last block that was announced
	// Open is that block, until it is known to be stored. It begins at Stored.
	Open *announcement `json:"open,omitempty"`
	// Warned is the id of the obstacle at which the source has last paused itself. If it runs all the same, it was resumed.
	Warned string `json:"warned,omitempty"`
}

// announcement is what it takes to write a block again.
type announcement struct {
	Ends   []int64 `json:"ends"`
	Clock  int64   `json:"clock"`          // ms
	Digest uint64  `json:"digest"`         // of the records and of how they are mapped
	Cuts   uint64  `json:"cuts,omitempty"` // see source.Block.Ready
}

func positionOf(src *catalog.Source) (p position, err error) {
	if len(src.Position) == 0 {
		return p, nil
	}
	if err = json.Unmarshal(src.Position, &p); err == nil && p.Open != nil && len(p.Open.Ends) != len(p.Stored) {
		err = errors.New("its block has other partitions")
	}
	if err != nil {
		return p, fmt.Errorf("the position in the catalog cannot be read: %w", err)
	}
	return p, nil
}

// announcing returns the position that says that all before a block is stored, and announces the block.
//
// Its number follows the clock, so that numbers do not come again if the catalog is recovered from an older copy than the groups:
// they would drop new blocks. It leaves a gap, so that no group takes a part of the block before once it has one of this.
func (p position) withAnnouncement(ends []int64, clock int64, digest uint64) position {
	p = p.withBlockStored()
	p.Seq = max(p.Seq+2, uint64(max(clock, 0)))
	p.Open = &announcement{Ends: ends, Clock: clock, Digest: digest}
	return p
}

// settled returns the position that says that the open block is stored.
func (p position) withBlockStored() position {
	if p.Open != nil {
		p.Stored, p.Open = p.Open.Ends, nil
	}
	return p
}

// save puts a position into the catalog, unless somebody else has changed the one there.
func (c *consumer) save(ctx context.Context, p position) error { return c.saveAndPause(ctx, p, "") }

// saveAndPause is save that also pauses the source if there is a reason.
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
	c.position, c.positionVersion = p, c.positionVersion+1
	return nil
}

// obstacle is what a source cannot get past without losing or repeating records.
type obstacle struct {
	id     string // the same if it is met again
	reason string // with what RESUME SOURCE does
}

func (o *obstacle) Error() string { return o.reason }

func (c *consumer) pauseAt(ctx context.Context, o *obstacle) error {
	warned := c.position
	warned.Warned = o.id
	err := c.saveAndPause(ctx, warned, o.reason)
	if err == nil {
		c.logger().Error("a source has paused itself", "reason", o.reason)
	}
	return err
}

// meet returns an obstacle, unless the source was resumed at it.
func (p position) pauseUnlessResumed(id, format string, args ...any) error {
	if p.Warned == id {
		return nil
	}
	return &obstacle{id, fmt.Sprintf(format, args...)}
}
