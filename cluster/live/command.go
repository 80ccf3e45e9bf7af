package live

import (
	"bufio"
	"bytes"
	"fmt"
	"iter"
	"maps"
	"math"
	"slices"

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

	opImport = 12 // as opLastPiece, for a step of an import (import.go)

	opNoteErased = 13 // a count (varint), and so many ids, each with its length; since version 15 of the cluster
)

// NewestDerivation is the newest version of how transitions are derived. A program that would derive others from the same log needs a new one,
// and derives by the old one until an update says otherwise.
const NewestDerivation = DerivationOfSafeDefaults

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

// Update brings a shard from its definitions to others and to their schema, both at once.
type Update struct {
	encoded []byte
	staging *stagingBuffer // has the same bytes; nil if they are one piece
}

// NewUpdate encodes an update. While it is held, the shards of this node stage its pieces without copying them.
func (c *Cache) NewUpdate(from, to *Definitions, sch *schema.Schema) Update {
	var e section.Encoder
	appendDifference(&e, from, to)
	u := Update{encoded: change.EncodeSchema(e.B, sch)}
	if len(u.encoded) > pieceBytes {
		u.staging = c.staging.offer(u.encoded)
	}
	return u
}

// DifferenceBytes returns about how much of the log an update takes, apart from its schema.
func DifferenceBytes(from, to *Definitions) int64 {
	if to == nil {
		return 0
	}
	var e section.Encoder
	appendDifference(&e, from, to)
	return int64(len(e.B))
}

// Commands yields each command, and whether it is the last, which puts the update into effect.
func (u Update) Commands() iter.Seq2[[]byte, bool] {
	return eachPiece(u.encoded, opLastPiece)
}

// AllCommands is Commands as a copy.
func (u Update) AllCommands() [][]byte { return allPieces(u.encoded, opLastPiece) }

func allPieces(whole []byte, lastOp byte) (commands [][]byte) {
	for piece := range eachPiece(whole, lastOp) {
		commands = append(commands, piece)
	}
	return commands
}

// eachPiece yields the commands that stage some bytes, and whether each is the last. That one has the operation that uses them.
func eachPiece(whole []byte, lastOp byte) iter.Seq2[[]byte, bool] {
	return func(yield func([]byte, bool) bool) {
		for at := 0; at < len(whole); at += pieceBytes {
			end := min(at+pieceBytes, len(whole))
			piece := section.Encoder{B: []byte{opPiece}}
			if end == len(whole) {
				piece.B[0] = lastOp
			}
			piece.Uint(uint64(at))
			if !yield(append(piece.B, whole[at:end]...), end == len(whole)) {
				return
			}
		}
	}
}

// appendDifference writes the items in which two definitions differ. An item without bytes stands for one that was removed. Of the
// tables in apart it writes only the heads.
func appendDifference(e *section.Encoder, from, to *Definitions, apart ...*item) {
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
		if it := changed[k]; slices.Contains(apart, it) {
			e.Bytes(it.bytes)
		} else {
			e.Bytes(it.encodeAfter(from.items[k]))
		}
	}
}

// readDifference applies a difference to the definitions from, and returns the result. apart has the images of the tables of which the
// difference has only the heads, and may be nil. It is not read if the cache has the definitions.
func (c *Cache) readDifference(d *section.Decoder, from *Definitions, apart *bufio.Reader) (*Definitions, error) {
	if version := d.Uint(); version > NewestDerivation {
		return nil, fmt.Errorf("%w: version %d of the derivation of live segments, this program knows up to %d", command.ErrVersion, version, NewestDerivation)
	}
	if d.Fixed64() != from.orNone().hash {
		d.Fail("the change of live segments was made for other definitions than the group has")
	}
	hash := d.Fixed64()
	var changed []encodedItem
	for range d.Count(d.Left()) {
		changed = append(changed, encodedItem{key{kind(d.Byte()), d.Uint32()}, d.Bytes(math.MaxInt32)})
	}
	if d.Err() != nil {
		return nil, d.Err()
	}
	decode := func() (items, error) { return c.decodeItems(changed, from.orNone().items, apart) }
	if apart == nil {
		return c.get(hash, from, decode)
	}
	if known := c.find(hash); known != nil {
		return known, nil
	}
	// The images may come over a network, for which the other bases must not wait under the cache's lock.
	all, err := decode()
	if err != nil {
		return nil, err
	}
	return c.get(hash, from, func() (items, error) { return all, nil })
}

type encodedItem struct {
	key
	bytes []byte
}

// decodeItems returns some older items with those of a difference. These are in the order of their keys, so the names come first.
func (c *Cache) decodeItems(changed []encodedItem, older items, apart *bufio.Reader) (all items, err error) {
	all = items{}
	maps.Copy(all, older)
	for _, encoded := range changed {
		switch k := encoded.key; {
		case len(encoded.bytes) == 0:
			delete(all, k)
		case k.kind == tableKind && encoded.bytes[0] == patchMark:
			all[k], err = decodePatched(all[k], encoded.bytes, apart, c.similarRows(all, schema.TableID(k.id)))
		default:
			all[k], err = decodeItem(k.kind, bytes.Clone(encoded.bytes))
		}
		if err != nil {
			return nil, err
		}
	}
	return all, nil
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
	return c.readDifference(section.NewDecoder(encoded), nil, nil)
}
