//go:build unix

package datadir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/musterdb/muster/cluster/replica"
)

// lockName is the file that the process using a data folder holds locked; it says which process.
const lockName = "LOCK"

// Lock takes the folder for this process. The lock goes with the process, however it ends.
func Lock(dir string) (*os.File, error) {
	if err := replica.MakeDir(dir); err != nil {
		return nil, fmt.Errorf("the data folder %s cannot be made: %w; choose another with --data", dir, err)
	}
	path := filepath.Join(dir, lockName)
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, fmt.Errorf("the data folder %s cannot be used: %w; give this user the right to write there, or choose another with --data", dir, err)
	}
	if err := replica.LockFile(f); err != nil {
		holder, _ := os.ReadFile(path)
		f.Close()
		if !errors.Is(err, unix.EWOULDBLOCK) {
			return nil, fmt.Errorf("the data folder %s cannot be locked: %w; file systems of a network often cannot, choose one of a local disk with --data", dir, err)
		}
		return nil, fmt.Errorf("the data folder %s is in use by another Muster (process %s); stop it, or choose another folder with --data",
			dir, strings.TrimSpace(string(holder)))
	}
	// The process id only serves the message above, so a failure to write it is ignored.
	if err := f.Truncate(0); err == nil {
		_, _ = f.WriteAt(fmt.Appendf(nil, "%d\n", os.Getpid()), 0)
	}
	return f, nil
}
