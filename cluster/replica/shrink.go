package replica

import (
	"os"
	"syscall"
	"time"
)

// shrinkStep is how many bytes of a file are freed at once.
const shrinkStep = 4 << 20

// shrink frees most of a file that is about to be removed, in steps that leave the disk half of its time. A file system that discards
// blocks as it frees them holds every sync back meanwhile: a millisecond for each megabyte was measured. A file that has another name
// stays whole, and what fails is left to the removal.
func shrink(path string) {
	info, err := os.Lstat(path)
	if err != nil || !info.Mode().IsRegular() {
		return
	}
	if st, ok := info.Sys().(*syscall.Stat_t); !ok || st.Nlink != 1 {
		return
	}
	for size := info.Size() - shrinkStep; size > 0; size -= shrinkStep {
		began := time.Now()
		if os.Truncate(path, size) != nil {
			return
		}
		time.Sleep(time.Since(began))
	}
}
