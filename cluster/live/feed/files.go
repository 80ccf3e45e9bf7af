package feed

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sort"

	"github.com/musterdb/muster/cluster/internal/durable"
)

const (
	fileSuffix = ".feed"
	fileMode   = 0o600
	// maxUnwritten is how many blocks wait in memory for a disk that takes nothing, before transitions expire.
	maxUnwritten = 64
	// writebackBytes go to the disk together. Left alone, the kernel writes many seconds of all feeds at once, and the syncs of the
	// logs wait for that.
	writebackBytes = 256 << 10

	lostFile = "a file of transitions is missing or damaged; positions up to there have expired"
)

func (f *Feed) path(file int64) string {
	return filepath.Join(f.cfg.Dir, fmt.Sprintf("%016x%s", file, fileSuffix))
}

// written returns how many blocks are in files. They come before those in memory.
func (c *contents) written() int {
	return sort.Search(len(c.blocks), func(i int) bool { return c.blocks[i].records != nil })
}

// writeBlocks appends the sealed blocks that are still in memory to their files. After an error they stay in memory, up to
// maxUnwritten, and the next call tries again.
func (f *Feed) writeBlocks() {
	if f.cfg.Dir == "" {
		return
	}
	for i := f.written(); i < len(f.blocks); {
		end := i + 1
		for end < min(len(f.blocks), i+f.blocksAtOnce()) && f.blocks[end].file == f.blocks[i].file {
			end++
		}
		if err := f.writeRun(f.blocks[i:end]); err != nil {
			if !f.failing {
				f.cfg.Logger.Error("transitions cannot be written; if that lasts, all but the newest expire", "file", f.path(f.blocks[i].file), "err", err)
			}
			f.failing = true
			if len(f.blocks)-i > maxUnwritten {
				f.expire(len(f.blocks) - maxUnwritten)
			}
			return
		}
		for ; i < end; i++ {
			f.blocks[i].records = nil
		}
		f.failing = false
	}
}

// Failing says whether the last attempt to write or to thin a file has failed.
func (f *Feed) Failing() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.failing || f.retryAt != 0
}

// writeRun writes blocks that follow each other in one file. It opens that each time, so that thousands of bases need no descriptors.
func (f *Feed) writeRun(blocks []block) error {
	b, end := &blocks[0], blocks[len(blocks)-1].end()
	if err := os.MkdirAll(f.cfg.Dir, 0o700); err != nil {
		return err
	}
	file, err := os.OpenFile(f.path(b.file), os.O_WRONLY|os.O_CREATE, fileMode)
	if err != nil {
		return err
	}
	stored := make([]byte, 0, end-b.address)
	for i := range blocks {
		stored = append(append(stored, blocks[i].header(blocks[i].records)...), blocks[i].records...)
	}
	_, err = file.WriteAt(stored, b.address-b.file)
	if err != nil {
		// A partial block must not stay in the file: Erase would not find the ids in it.
		err = errors.Join(err, file.Truncate(b.address-b.file))
	} else if full := (end - b.file) / writebackBytes * writebackBytes; full > b.address-b.file {
		startWriteback(file, full)
	}
	return errors.Join(err, file.Close())
}

// readBlock returns the records of a block that is in a file. They alias *buffer, which is grown if need be.
func readBlock(path string, b *block, buffer *[]byte) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	*buffer = slices.Grow((*buffer)[:0], headerBytes+b.size)[:headerBytes+b.size]
	if _, err := file.ReadAt(*buffer, b.address-b.file); err != nil {
		return nil, fmt.Errorf("%w: %w", errDamaged, err)
	}
	return b.verify(*buffer)
}

// isDamage says whether a read has failed for good. It is false of transient errors, such as too many open files.
func isDamage(err error) bool { return errors.Is(err, errDamaged) || errors.Is(err, fs.ErrNotExist) }

// expire drops the oldest n whole blocks. All thinned files are older and go too, so that no segment is left with a gap.
func (f *Feed) expire(n int) {
	if n > 0 {
		f.expireThinned()
		f.dropBlocks(n)
	}
}

func (f *Feed) expireThinned() {
	f.losses++
	f.setThinned(nil)
}

// dropBlocks drops the oldest n blocks, and the files that hold no others.
func (f *Feed) dropBlocks(n int) {
	if n == 0 {
		return
	}
	written := f.written()
	for i, b := range f.blocks[:min(n, written)] {
		// A file is removed with its last block.
		if f.cfg.Dir != "" && (i+1 == written || f.blocks[i+1].file != b.file) {
			f.removeFile(f.path(b.file))
		}
	}
	f.completeSince = f.blocks[n-1].newest + 1
	f.oldest = oldestStamp{}
	f.blocks = slices.Delete(f.blocks, 0, n)
}

// lose expires a block that cannot be read, and with it all older ones.
func (f *Feed) lose(i int, why error) {
	f.cfg.Logger.Warn(lostFile, "file", f.path(f.blocks[i].file), "first_kept", f.block(i+1).first, "err", why)
	f.expire(i + 1)
}

func (f *Feed) removeFile(path string) {
	f.keepForListings(path)
	if err := os.RemoveAll(path); err != nil {
		f.cfg.Logger.Error("a file of expired transitions cannot be removed", "file", path, "err", err)
	}
}

// reconcileFiles makes the directory agree with the index of blocks at a start. It expires the blocks that the files lack, and removes
// the bytes and files that the index does not have.
func (f *Feed) reconcileFiles() {
	if f.cfg.Dir == "" {
		f.expire(f.written())
		return
	}
	f.cutFiles()
	_ = f.removeStrays() // it logs its error
	f.synced = f.block(f.written()).address
	f.writeBlocks()
}

// cutFiles truncates each file to the end of its last block. It goes from the newest to the oldest, since one that is missing or short
// expires all older ones.
func (f *Feed) cutFiles() {
	written := f.written()
	for i := written - 1; i >= 0; i-- {
		b := &f.blocks[i]
		if i+1 < written && f.blocks[i+1].file == b.file {
			continue
		}
		info, err := os.Stat(f.path(b.file))
		switch size := b.end() - b.file; {
		case err != nil:
		case info.Size() < size:
			err = io.ErrUnexpectedEOF
		case info.Size() > size:
			err = os.Truncate(f.path(b.file), size)
		}
		if err != nil {
			f.lose(i, err)
			return
		}
	}
}

// files returns the files that have blocks at or after an address.
func (c *contents) files(from int64) (files []int64) {
	for _, b := range c.blocks[:c.written()] {
		if b.address >= from && (files == nil || files[len(files)-1] != b.file) {
			files = append(files, b.file)
		}
	}
	return files
}

// removeStrays deletes whatever in the directory holds no block.
func (f *Feed) removeStrays() error {
	entries, err := os.ReadDir(f.cfg.Dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	used := map[string]bool{}
	for _, file := range f.files(0) {
		used[f.path(file)] = true
	}
	for _, t := range f.thinned {
		used[f.thinPath(t)] = t.content == nil
	}
	for _, e := range entries {
		if path := filepath.Join(f.cfg.Dir, e.Name()); !used[path] {
			err = errors.Join(err, os.RemoveAll(path))
		}
	}
	if err != nil {
		f.cfg.Logger.Error("files of expired transitions cannot be removed", "dir", f.cfg.Dir, "err", err)
	}
	return err
}

// syncPath makes a file or directory durable. A missing one is no error: it has expired meanwhile.
func syncPath(path string) error {
	if err := durable.Sync(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

func writeSynced(path string, stored []byte) error {
	if err := os.WriteFile(path, stored, fileMode); err != nil {
		return err
	}
	return syncPath(path)
}
