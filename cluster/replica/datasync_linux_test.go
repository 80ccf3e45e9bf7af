package replica

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
)

// drainSyncers closes all syncers at rest.
func drainSyncers() {
	for len(idleSyncers) > 0 {
		(<-idleSyncers).close()
	}
}

// TestDatasync: files become durable by a syncer, which is used again; where the kernel takes no file from one, a thread
// does it, and errors are those of fdatasync.
func TestDatasync(t *testing.T) {
	s, err := takeSyncer()
	if err != nil {
		t.Skipf("no asynchronous operations here: %v", err)
	}
	s.close()
	f, err := os.Create(filepath.Join(t.TempDir(), "file"))
	if err != nil {
		t.Fatal(err)
	}
	drainSyncers()
	for i := range 3 {
		if _, err := f.WriteString("more"); err != nil {
			t.Fatal(err)
		}
		if err := datasync(f); err != nil || len(idleSyncers) != 1 {
			t.Fatalf("sync %d: %v, and %d syncers are at rest, want 1", i, err, len(idleSyncers))
		}
	}
	(<-idleSyncers).close()
	broken, err := takeSyncer()
	if err != nil {
		t.Fatal(err)
	}
	broken.request.code = 0xffff
	broken.giveBack()
	if err := datasync(f); err != nil || len(idleSyncers) != 0 {
		t.Errorf("with a syncer that the kernel refuses: %v, and %d syncers are at rest", err, len(idleSyncers))
	}
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	defer w.Close()
	if err := datasync(w); !errors.Is(err, syscall.EINVAL) {
		t.Errorf("a pipe: %v, want EINVAL", err)
	}
	f.Close()
	if err := datasync(f); !errors.Is(err, os.ErrClosed) {
		t.Errorf("a closed file: %v, want os.ErrClosed", err)
	}
}

// TestDatasyncMissesNoSignal: many short syncs at once all return, and none before the kernel has reported its end.
func TestDatasyncMissesNoSignal(t *testing.T) {
	drainSyncers()
	var writers sync.WaitGroup
	for range 8 {
		f, err := os.CreateTemp(t.TempDir(), "")
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		writers.Go(func() {
			for range 300 {
				if err := datasync(f); err != nil {
					t.Error(err)
				}
			}
		})
	}
	writers.Wait()
	for len(idleSyncers) > 0 {
		s := <-idleSyncers
		if ended, _ := s.outcome(); ended {
			t.Error("a syncer was put to rest without the outcome of its operation")
		}
		s.close()
	}
}

// TestSignalsFailNoSync: the kernel answers EINTR in place of "nothing yet" to a thread that has a signal pending, and Go preempts
// by signals. That is no end of the operation, and no failure of the disk.
func TestSignalsFailNoSync(t *testing.T) {
	s, err := takeSyncer()
	if err != nil {
		t.Skipf("no asynchronous operations here: %v", err)
	}
	defer s.close()
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	thread := syscall.Gettid()
	var sent atomic.Bool
	go func() {
		defer sent.Store(true)
		for range 50_000 {
			_ = syscall.Tgkill(syscall.Getpid(), thread, syscall.SIGURG)
		}
	}()
	for !sent.Load() {
		if ended, err := s.outcome(); ended {
			t.Fatalf("an operation that was never begun has ended, with the error %v", err)
		}
	}
}

// TestBlockSize: free blocks are counted in f_frsize; f_bsize is 256 times that on some file systems in user space.
func TestBlockSize(t *testing.T) {
	for _, st := range []syscall.Statfs_t{{Bsize: 1 << 20, Frsize: 4096}, {Bsize: 4096}} {
		if got := blockSize(&st); got != 4096 {
			t.Errorf("blocks of %d bytes, want 4096", got)
		}
	}
}
