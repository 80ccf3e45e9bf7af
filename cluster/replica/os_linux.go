package replica

import (
	"errors"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// allocate reserves blocks, so that later writes into them cannot run full.
func allocate(f *os.File, size int64) error {
	err := fallocate(f, 0, size)
	if !errors.Is(err, errors.ErrUnsupported) {
		return err
	}
	// The file system cannot reserve blocks.
	info, err := f.Stat()
	if err != nil || info.Size() >= size {
		return err
	}
	return f.Truncate(size)
}

// allocateAhead reserves blocks beyond the end of a file, if that is possible.
func allocateAhead(path string, size int64) {
	if f, err := os.OpenFile(path, os.O_WRONLY, 0); err == nil {
		_ = fallocate(f, unix.FALLOC_FL_KEEP_SIZE, size)
		_ = f.Close()
	}
}

func fallocate(f *os.File, mode uint32, size int64) error {
	for {
		if err := syscall.Fallocate(int(f.Fd()), mode, 0, size); !errors.Is(err, syscall.EINTR) {
			return os.NewSyscallError("fallocate", err)
		}
	}
}

// blockSize returns the bytes of the blocks that statfs counts in. Bsize is the size that transfers are best made in, which
// is another one on FUSE.
func blockSize(st *syscall.Statfs_t) uint64 {
	if st.Frsize > 0 {
		return uint64(st.Frsize)
	}
	return uint64(st.Bsize)
}
