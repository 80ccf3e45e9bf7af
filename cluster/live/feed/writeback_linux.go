package feed

import (
	"os"

	"golang.org/x/sys/unix"
)

// startWriteback has the kernel begin to write a file up to an offset, and does not wait. An error shows at the file's sync.
func startWriteback(file *os.File, upTo int64) {
	_ = unix.SyncFileRange(int(file.Fd()), 0, upTo, unix.SYNC_FILE_RANGE_WRITE)
}
