package durable

import (
	"os"

	"golang.org/x/sys/unix"
)

// DropCached frees the clean pages of a file that was read whole and will now be appended to. Linux caches such a file in pieces of up to
// 2 MiB, and every small append would mark a whole piece as written.
func DropCached(path string) {
	if f, err := os.Open(path); err == nil {
		_ = unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED) // it is only advice
		f.Close()
	}
}
