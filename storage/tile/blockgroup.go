package tile

import (
	"fmt"
	"slices"

	"github.com/musterdb/muster/storage/section"
)

// blockGroupBytes is the size above which a range of time is halved.
const blockGroupBytes = 2 << 20

// BlockGroup is blocks of one chunk, of all types, that are stored and hashed together.
//
// The last block of each tile takes most new events, so these blocks form one small group. The others are grouped by aligned ranges
// of time. Groups depend only on the blocks, so replicas and restarts find the same ones, and a change moves no other group's bounds.
type BlockGroup struct {
	name   string
	chunk  int
	runs   []blockRun
	isTail bool
}

// blockRun is the blocks from … to−1 of a tile.
type blockRun struct {
	typ      *eventType
	tile     *Tile
	from, to int
}

func (r blockRun) blocks() []Block { return r.tile.blocks[r.from:r.to] }

// BlockGroups returns the groups of a chunk, in which each tile's blocks are in their order.
func (v *View) BlockGroups(chunk int) []BlockGroup {
	history := BlockGroup{chunk: chunk}
	tail := BlockGroup{name: fmt.Sprintf("c%d-tail", chunk), chunk: chunk, isTail: true}
	for i := range v.types {
		if t := &v.types[i]; chunk < len(t.tiles) && t.tiles[chunk] != nil {
			last := len(t.tiles[chunk].blocks) - 1
			history.add(blockRun{t, t.tiles[chunk], 0, last})
			tail.add(blockRun{t, t.tiles[chunk], last, last + 1})
		}
	}
	if len(tail.runs) == 0 {
		return nil
	}
	return append(history.halve(nil, 0, 1<<minK), tail)
}

func (g *BlockGroup) add(r blockRun) {
	if r.from < r.to {
		g.runs = append(g.runs, r)
	}
}

// halve appends the groups of blocks that all begin within a range, in units of 2^16 s.
func (g *BlockGroup) halve(groups []BlockGroup, start, width uint32) []BlockGroup {
	if len(g.runs) == 0 {
		return groups
	}
	if width == 1 || !g.exceeds(blockGroupBytes) {
		g.name = fmt.Sprintf("c%d-t%d", g.chunk, start)
		return append(groups, *g)
	}
	middle := start + width/2
	earlier, later := BlockGroup{chunk: g.chunk}, BlockGroup{chunk: g.chunk}
	for _, r := range g.runs {
		n, _ := slices.BinarySearch(r.tile.starts[r.from:r.to], middle)
		earlier.add(blockRun{r.typ, r.tile, r.from, r.from + n})
		later.add(blockRun{r.typ, r.tile, r.from + n, r.to})
	}
	groups = earlier.halve(groups, start, width/2)
	return later.halve(groups, middle, width/2)
}

func (g *BlockGroup) exceeds(bytes int) bool { return g.bytesUpTo(bytes) > bytes }

// bytesUpTo returns about the size of the blocks in an image. It stops counting above a limit.
func (g *BlockGroup) bytesUpTo(limit int) (bytes int) {
	for _, r := range g.runs {
		for _, b := range r.blocks() {
			bytes += b.Len()*(4+int(b.h.resw)) + 8*len(b.IDs())
			for _, l := range b.h.vectorList() {
				if !r.typ.info.props[l.slot].dropped {
					bytes += l.bytesFor(b.Len())
				}
			}
			if bytes > limit {
				return bytes
			}
		}
	}
	return bytes
}

// Version tells the group from all others that its store has had.
func (g *BlockGroup) Version() section.Version {
	version := section.Version(g.chunk)
	for _, r := range g.runs {
		version = version.With(uint64(r.typ.info.id), uint64(r.to-r.from))
		// A dropped property leaves the image without a change of the blocks.
		for slot := range r.typ.info.props {
			if r.typ.info.props[slot].dropped {
				version = version.With(uint64(slot))
			}
		}
		for i := r.from; i < r.to; i++ {
			version = version.With(uint64(r.tile.starts[i])<<32 | uint64(r.tile.changed[i]))
		}
		if g.isTail {
			version = version.With(uint64(r.tile.todo), uint64(r.to))
		}
	}
	return version
}
