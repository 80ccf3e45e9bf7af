package live

import (
	"fmt"
	"maps"
	"math"

	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
)

// The first byte of a command says what it is. An update may be longer than a command, so it comes in pieces.
const (
	opTick      = 1 // nothing follows: its stamp moves the clock
	opPiece     = 2 // the place of the piece in its update (varint), and its bytes
	opLastPiece = 3 // likewise; the update takes effect
	opErase     = 4 // a count (varint), and so many feed.HashIDs

	// From the second derivation on:
	opUnder        = 5  // an Operation, and another command that belongs to it
	opBeginRound   = 6  // the number of a round of finding boundaries (8 bytes)
	opEndRound     = 7  // that number, a count and the segments that have got its boundaries (varints)
	opAwaitHistory = 8  // a segment (varint)
	opSeed         = 9  // see Seed
	opEnd          = 10 // the id of an operation (8 bytes)
	opBranch       = 11 // nothing follows: the group was restored from a backup
	// From catalog.VersionOfRestores on:
	opImport = 12 // as opLastPiece, for a step of an import (import.go)
)

// NewestDerivation is the newest version of how transitions are derived. A program that would derive others from the same log needs a new one,
// and derives by the old one until an update says otherwise.
const NewestDerivation = DerivationOfSpellings

const pieceBytes = 1 << 20

// Tick returns the command that moves a shard's clock while nobody writes.
func Tick() []byte { return []byte{opTick} }

// Branch returns the command that tells a shard's feed that it was restored from a backup.
func Branch() []byte { return []byte{opBranch} }

// Erase returns the command that takes the ids of some deleted contacts out of a shard's transitions.
func Erase(ids [][]byte) []byte {
	e := section.Encoder{B: []byte{opErase}}
	e.Uint(uint64(len(ids)))
	for _, id := range ids {
		e.Fixed64(feed.HashID(id))
	}
	return e.B
}

// Update returns the commands that bring a shard from its definitions to others and to their schema, both at once.
func Update(from, to *Definitions, sch *schema.Schema) [][]byte {
	var e section.Encoder
	appendDifference(&e, from, to)
	return inPieces(change.EncodeSchema(e.B, sch), opLastPiece)
}

// inPieces returns the commands that stage some bytes. The last one has the operation that uses them.
func inPieces(whole []byte, op byte) (commands [][]byte) {
	for at := 0; at < len(whole); at += pieceBytes {
		piece := section.Encoder{B: []byte{opPiece}}
		piece.Uint(uint64(at))
		commands = append(commands, append(piece.B, whole[at:min(at+pieceBytes, len(whole))]...))
	}
	commands[len(commands)-1][0] = op
	return commands
}

// appendDifference writes the items in which two definitions differ. An item without bytes stands for one that was removed.
func appendDifference(e *section.Encoder, from, to *Definitions) {
	from = from.orNone()
	changed := items{}
	for k := range from.items {
		if to.items[k] == nil {
			changed[k] = &item{}
		}
	}
	for k, it := range to.items {
		if old := from.items[k]; old == nil || old.hash != it.hash {
			changed[k] = it
		}
	}
	e.Uint(uint64(to.Derivation()))
	// The first hash keeps the difference from being applied to other definitions, and the second verifies the result.
	e.Fixed64(from.hash)
	e.Fixed64(to.hash)
	e.Uint(uint64(len(changed)))
	for _, k := range changed.keys() {
		e.Byte(byte(k.kind))
		e.Uint(uint64(k.id))
		e.Bytes(changed[k].encodeAfter(from.items[k]))
	}
}

// readDifference applies a difference to the definitions from, and returns the result.
func (c *Cache) readDifference(d *section.Decoder, from *Definitions) (*Definitions, error) {
	if version := d.Uint(); version > NewestDerivation {
		return nil, fmt.Errorf("%w: version %d of the derivation of live segments, this program knows up to %d", command.ErrVersion, version, NewestDerivation)
	}
	if d.Fixed64() != from.orNone().hash {
		d.Fail("the change of live segments was made for other definitions than the group has")
	}
	hash := d.Fixed64()
	changed := map[key][]byte{}
	for range d.Count(d.Left()) {
		k := key{kind(d.Byte()), d.Uint32()}
		changed[k] = d.Bytes(math.MaxInt32)
	}
	if d.Err() != nil {
		return nil, d.Err()
	}
	return c.get(hash, from, func() (all items, err error) {
		all = items{}
		maps.Copy(all, from.orNone().items)
		for k, encoded := range changed {
			if len(encoded) == 0 {
				delete(all, k)
				continue
			}
			all[k], err = decodeAfter(all[k], k.kind, encoded)
			if err != nil {
				return nil, err
			}
		}
		return all, nil
	})
}

// Hash identifies definitions. That of none is 0.
func (d *Definitions) Hash() uint64 { return d.orNone().hash }

// Encode returns the bytes that Cache.Decode reads.
func (d *Definitions) Encode() []byte {
	var e section.Encoder
	appendDifference(&e, nil, d)
	return e.B
}

// Decode returns the definitions that another node has encoded.
func (c *Cache) Decode(encoded []byte) (*Definitions, error) {
	return c.readDifference(section.NewDecoder(encoded), nil)
}
