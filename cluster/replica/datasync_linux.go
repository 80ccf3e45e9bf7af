package replica

import (
	"cmp"
	"errors"
	"os"
	"syscall"
	"unsafe"
)

// syncer has the kernel make a file durable while no thread waits. A goroutine in fdatasync keeps its processor until Go's
// scheduler takes it away, as much as 20 ms later: with sixteen logs and two processors that is a tenth of a load. One that
// waits for a syncer keeps none.
type syncer struct {
	ctx     uintptr         // of Linux's asynchronous operations
	ended   *os.File        // an eventfd, which signals the end of each operation
	signals syscall.RawConn // of ended
	request operation
	list    [1]*operation
	answer  outcomeEvent
}

// operation is struct iocb of linux/aio_abi.h.
type operation struct {
	_       uint64 // data
	_, _    uint32 // key, rw_flags
	code    uint16
	_       int16 // reqprio
	file    uint32
	_, _    uint64 // buf, nbytes
	_       int64  // offset
	_       uint64
	flags   uint32
	eventfd uint32
}

// outcomeEvent is struct io_event.
type outcomeEvent struct {
	_, _   uint64 // data, obj
	result int64
	_      int64
}

const (
	codeDatasync = 3 // IOCB_CMD_FDSYNC
	flagEventfd  = 1 // IOCB_FLAG_RESFD
)

// idleSyncers holds as many syncers as files were ever made durable at once, up to a few for each group of a node.
var idleSyncers = make(chan *syncer, 64)

func takeSyncer() (*syncer, error) {
	select {
	case s := <-idleSyncers:
		return s, nil
	default:
	}
	s := &syncer{}
	fd, _, errno := syscall.Syscall(syscall.SYS_EVENTFD2, 0, syscall.O_NONBLOCK|syscall.O_CLOEXEC, 0)
	if errno != 0 {
		return nil, errno
	}
	s.ended = os.NewFile(fd, "eventfd")
	signals, err := s.ended.SyscallConn()
	if err != nil {
		return nil, errors.Join(err, s.ended.Close())
	}
	s.signals = signals
	s.request = operation{code: codeDatasync, flags: flagEventfd, eventfd: uint32(fd)}
	s.list[0] = &s.request
	if _, _, errno := syscall.Syscall(syscall.SYS_IO_SETUP, 1, uintptr(unsafe.Pointer(&s.ctx)), 0); errno != 0 {
		return nil, errors.Join(errno, s.ended.Close())
	}
	return s, nil
}

func (s *syncer) giveBack() {
	select {
	case idleSyncers <- s:
	default:
		s.close()
	}
}

func (s *syncer) close() {
	_, _, _ = syscall.Syscall(syscall.SYS_IO_DESTROY, s.ctx, 0, 0)
	s.ended.Close()
}

// Neither begin nor outcome waits, so Go's scheduler is not told of their calls: that would wake its monitor thread each time.

// begin hands a file to the kernel; false if it does not take it.
func (s *syncer) begin(fd uintptr) bool {
	s.request.file = uint32(fd)
	n, _, errno := syscall.RawSyscall(syscall.SYS_IO_SUBMIT, s.ctx, 1, uintptr(unsafe.Pointer(&s.list)))
	return errno == 0 && n == 1
}

// outcome says whether what begin began has ended, and with which error. It does not wait.
func (s *syncer) outcome() (ended bool, err error) {
	n, _, errno := syscall.RawSyscall6(syscall.SYS_IO_GETEVENTS, s.ctx, 0, 1, uintptr(unsafe.Pointer(&s.answer)), 0, 0)
	switch {
	case errno == syscall.EINTR: // what the kernel says in place of 0 while a signal is pending
		return false, nil
	case errno != 0:
		return true, errno
	case n == 0:
		return false, nil
	case s.answer.result < 0:
		return true, syscall.Errno(-s.answer.result)
	}
	return true, nil
}

// run has the kernel make a file durable, and waits for that. If the kernel has not taken the operation, nothing is in flight.
func (s *syncer) run(file syscall.RawConn) (taken bool, err error) {
	// Go's poller wakes a reader at each signal of the eventfd, so its counter need not be read. It forgets the signals from before
	// a Read, so the operation begins inside one.
	waitErr := s.signals.Read(func(uintptr) (done bool) {
		if taken {
			done, err = s.outcome()
			return done
		}
		err = file.Control(func(fd uintptr) { taken = s.begin(fd) })
		return !taken
	})
	return taken, cmp.Or(waitErr, err)
}

// datasync makes a file's bytes and size durable, without its times. Where the kernel has no such operations, or a sandbox
// forbids them, a thread waits.
func datasync(f syncable) error {
	file, err := f.SyscallConn()
	if err != nil {
		return f.Sync()
	}
	s, err := takeSyncer()
	if err != nil {
		return f.Sync()
	}
	taken, err := s.run(file)
	switch {
	case !taken:
		s.close()
		return f.Sync()
	case err != nil:
		s.close() // which waits for what may still go on
		return err
	}
	s.giveBack()
	return nil
}
