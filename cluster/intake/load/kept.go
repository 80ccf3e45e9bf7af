package load

import (
	"io"

	"github.com/musterdb/muster/engine/tabular"
)

// maxKeptBytes bounds the batches that a survey keeps for the load. A larger file is parsed a second time.
const maxKeptBytes = 256 << 20

// keptFile is the batches of a file that was read to its end.
type keptFile struct {
	reader  rowReader // that has read them, and so knows the file's notices
	batches []keptBatch
	memory  tabular.Keeper
	read    int64 // the reader's progress after the last batch that was taken
}

type keptBatch struct {
	*tabular.Batch
	read int64
}

// add returns false once the batches no longer fit.
func (f *keptFile) add(b *tabular.Batch) bool {
	read, total := f.reader.Progress()
	f.batches = append(f.batches, keptBatch{f.memory.Copy(b), read})
	const toldAfter = 16 // batches, after which the size of the whole is estimated
	bytes := float64(f.memory.Bytes())
	return bytes <= maxKeptBytes && (len(f.batches) < toldAfter || read == 0 || bytes/float64(read)*float64(total) <= 1.25*maxKeptBytes)
}

// next is Reader.Next.
func (f *keptFile) next() (*tabular.Batch, error) {
	if len(f.batches) == 0 {
		return nil, io.EOF
	}
	b := f.batches[0]
	f.batches[0] = keptBatch{} // its memory can go
	f.batches, f.read = f.batches[1:], b.read
	return b.Batch, nil
}

// useKept has the rest of the file come from a survey. The present batch, which begins at a row, stays that of the first reader.
func (l *loader) useKept(kept *keptFile, first int64) {
	for len(kept.batches) > 0 && kept.batches[0].First <= first {
		_, _ = kept.next()
	}
	l.kept, l.firstReader, l.reader = kept, l.reader, kept.reader
}

func (l *loader) readBatch() (*tabular.Batch, error) {
	if l.kept != nil {
		return l.kept.next()
	}
	return l.reader.Next()
}

func (l *loader) progress() (read, total int64) {
	read, total = l.reader.Progress()
	if l.kept != nil {
		read = l.kept.read
	}
	return read, total
}

// fileOf is the function fileOf for whichever reader the loader has when a row is named.
func (l *loader) fileOf() func(row int64) string {
	if fileOf(l.reader) == nil {
		return nil
	}
	return func(row int64) string { return fileOf(l.reader)(row) }
}
