package diff

import (
	"context"
	"slices"

	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/change"
)

// Where a folder is a batch label, and so is not compared, rows of several folders may equal one stored event. The event must go to the row of its own
// folder, or that row would be stored again and the other one lost. A preliminary pass that does compare the column finds that row.

// folderPairs is the result of that pass. It is zero if there was none.
type folderPairs struct {
	verdicts verdictTable
	// hashes has the content hash of each paired row's event, by block and row. Only a load that replaces needs them.
	hashes [][]uint64
}

func (f *folderPairs) record(pair *entry) {
	if f.hashes != nil {
		f.hashes[pair.position.block()][pair.position.row()] = pair.class
	}
}

// pointToOwnEvents corrects the classes of rows. A shard names the first equal event, which may be that of another folder.
func (f *folderPairs) pointToOwnEvents(rows []entry) {
	if f.hashes == nil || f.verdicts == nil {
		return
	}
	for i, row := range rows {
		if f.verdicts.of(row.position) == alreadyIn {
			rows[i].class = f.hashes[row.position.block()][row.position.row()]
		}
	}
}

func (e *events) pairByFolder(ctx context.Context) error {
	hasSeveral := slices.ContainsFunc(e.Partitions, func(p Partition) bool { return p.Value == "" })
	if len(e.folders) == 0 || e.inExtent == 0 || e.isIdentified() || !hasSeveral && !e.Options.Replaces() {
		return nil
	}
	// Only one pass may ask at a time.
	if err := e.passes[0].wait(); err != nil {
		return err
	}
	if e.Options.Replaces() {
		for _, block := range e.held.blocks {
			if err := e.memory.Take(8 * block.rows); err != nil {
				return err
			}
			e.byFolder.hashes = append(e.byFolder.hashes, make([]uint64, block.rows))
		}
	}
	p := e.newPass()
	p.comparesFolders = true
	err := p.run(ctx)
	e.byFolder.verdicts = p.verdicts
	return err
}

// foldersOf returns heldBlock.folders for some rows.
func (e *events) foldersOf(track *change.Track, plan *write.MappingPlan) []int {
	if len(e.Partitions) == 0 {
		return nil
	}
	names := namesOf(plan)
	folders := slices.Repeat([]int{NotCompared}, len(track.Props))
	for i, prop := range track.Props {
		name := names[prop.ID]
		if !e.isPartition(name) || e.originOfColumn(name) != fromLoad {
			continue
		}
		at := slices.IndexFunc(e.folders, func(c Column) bool { return c.Name == name })
		if at < 0 {
			at = len(e.folders)
			e.folders = append(e.folders, Column{Name: name})
		}
		e.folders[at].Type = prop.Type
		folders[i] = at
	}
	return folders
}

// comparedColumns returns Block.Columns for a held block.
func (p *pass) comparedColumns(block *heldBlock) []int {
	if !p.comparesFolders {
		return block.columns
	}
	columns := slices.Clone(block.columns)
	for i, folder := range block.folders {
		if folder != NotCompared {
			columns[i] = len(p.columns) + folder
		}
	}
	return columns
}
