package live

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/cluster/live/guard"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/engine/incremental"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/section"
)

// A shard of a restored base is filled through its group's log, in the order of these steps. The definitions come last, so nothing
// that is imported causes a transition. A step may be longer than a command, and is staged as an update is.
const (
	importData    = 1 // a piece of storage.Export
	importFeed    = 2 // the state of an empty feed
	importRecords = 3 // a feed.Batch
	importImage   = 4 // an Image, whose feed does not count
)

func importStep(kind byte, body []byte) [][]byte {
	return allPieces(append([]byte{kind}, body...), opImport)
}

// ImportData returns the commands that store a piece of storage.Export.
func ImportData(piece []byte) [][]byte { return importStep(importData, piece) }

// ImportFeed returns the commands that open a feed.Successor.
func ImportFeed(successor *feed.Checkpoint) [][]byte {
	return importStep(importFeed, successor.State())
}

// ImportRecords returns the commands that add records to that feed.
func ImportRecords(b *feed.Batch) [][]byte { return importStep(importRecords, b.Encoded) }

// ImportImage returns the commands that end an import, given an image that has absorbed the old shards.
func ImportImage(img *Image, guards *guard.Ledger) [][]byte {
	whole := *img
	whole.checkpoint = feed.Successor(nil, false)
	whole.guards = guards.Image()
	return importStep(importImage, whole.Encode())
}

// IsImport says whether a command ends a step of an import.
func IsImport(cmd []byte) bool { return len(cmd) > 0 && cmd[0] == opImport }

func (s *Shard) importStaged(stamp int64) (res change.Result, err error) {
	d := section.NewDecoder(s.staged.take())
	switch kind := d.Byte(); {
	case s.tracker != nil, kind >= importRecords && s.Feed() == nil:
		err = errors.New("a step of an import has come out of order")
	case kind == importData:
		res, err = s.data.Import(d.Rest())
	case kind == importFeed:
		err = s.openFeed(s.data.OwnView().Schema(), d.Rest())
	case kind == importRecords:
		err = s.Feed().Import(d.Rest())
	case kind == importImage:
		err = s.read(d.Rest())
		s.Feed().Branch(stamp)
		s.guards.Restored(stamp)
	default:
		err = fmt.Errorf("%w: step %d of an import", command.ErrVersion, kind)
	}
	return res, err
}

// Detach returns the Image of a shard that no group has, and ends its tracking. The data may then be closed, while Feed, Guards,
// Definitions, Clock and Due stay as they are.
func (s *Shard) Detach() *Image {
	img := s.Image()
	s.stopTracking()
	return img
}

// Absorb adds to an image, which may be the zero one, what another has of the contacts that move in: see incremental.State.Absorb.
// All images must have the same definitions, and nothing may be due between their clocks.
func (img *Image) Absorb(from *Image, rowOf func(row uint32) (_ uint32, moves bool)) {
	img.definitions = from.definitions
	img.clock = max(img.clock, from.clock)
	img.setBacks = max(img.setBacks, from.setBacks)
	img.hadBoundaries = img.hadBoundaries || from.hadBoundaries
	if from.tracked != nil {
		img.tracked = cmp.Or(img.tracked, incremental.NewState())
		img.tracked.Absorb(from.tracked, rowOf)
	}
}
