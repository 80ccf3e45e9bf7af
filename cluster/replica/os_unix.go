//go:build unix

package replica

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// A lock that is held is tried again for a while: a process that this one is starting holds every lock of
// this one between fork and exec, also those that are given up meanwhile.
const (
	lockTries = 50
	lockPause = 10 * time.Millisecond
)

// LockFile locks a file until it is closed. The error is EWOULDBLOCK if another process has the lock.
func LockFile(f *os.File) error {
	err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	for try := 1; try < lockTries && errors.Is(err, syscall.EWOULDBLOCK); try++ {
		time.Sleep(lockPause)
		err = syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	}
	return err
}

// lockDir takes the directory for this process. The lock ends with the process.
func lockDir(dir string) (io.Closer, error) {
	f, err := os.OpenFile(filepath.Join(dir, "LOCK"), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	err = LockFile(f)
	switch {
	case errors.Is(err, syscall.EWOULDBLOCK):
		err = fmt.Errorf("%w: %s; stop that process or choose another directory", ErrInUse, dir)
	case err != nil:
		err = fmt.Errorf("locking %s: %w", dir, err)
	default:
		return f, nil
	}
	f.Close()
	return nil, err
}

// finalHole returns the offset from which a file was never written, if that is its only hole. The end of a file counts as one.
func finalHole(f *os.File) (offset int64, found bool) {
	offset, err := f.Seek(0, unix.SEEK_HOLE)
	if err != nil {
		return 0, false
	}
	_, err = f.Seek(offset, unix.SEEK_DATA)
	return offset, errors.Is(err, syscall.ENXIO)
}

// leastFreeInodes are left for erasures and for the segments of the logs.
const leastFreeInodes = 256

// freeBytes returns what an unprivileged process may still write on dir's volume. That is nothing if the inodes are running out.
func freeBytes(dir string) (uint64, error) {
	var st syscall.Statfs_t
	if err := syscall.Statfs(dir, &st); err != nil {
		return 0, err
	}
	if st.Files > 0 && st.Ffree < leastFreeInodes { // some file systems count none
		return 0, nil
	}
	return uint64(st.Bavail) * blockSize(&st), nil //nolint:unconvert // signed on some unixes
}
