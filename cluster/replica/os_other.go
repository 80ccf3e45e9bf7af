//go:build !linux

package replica

import "os"

// datasync makes a file durable.
func datasync(f syncable) error { return f.Sync() }

// allocate appends zeros, because there is no portable way to reserve blocks.
func allocate(f *os.File, size int64) error {
	info, err := f.Stat()
	if err != nil {
		return err
	}
	zeros := make([]byte, 1<<20)
	for off := info.Size(); off < size; off += int64(len(zeros)) {
		if _, err := f.WriteAt(zeros[:min(int64(len(zeros)), size-off)], off); err != nil {
			return err
		}
	}
	return nil
}

// allocateAhead does nothing: only Linux reserves blocks beyond the end of a file.
func allocateAhead(string, int64) {}
