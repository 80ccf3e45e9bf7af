// Package yield lets long work give way to requests.
//
// Go's scheduler asks the network for ready goroutines only when a processor has nothing else to run, and otherwise every 10 ms.
// runtime.Gosched does not change that, for its caller stays runnable. While all processors are busy, a write therefore waits 10 to
// 20 ms for its request to be read, and as long again for the end of its sync to be noticed.
package yield

import (
	"os"
	"runtime"
)

// ToRequests returns when the goroutines that were runnable have had a turn, and those for which the network or the disk has
// something. It takes a few µs if there are none. It waits for a pipe that is ready, which only a poll of the network can tell.
func ToRequests() {
	if p, err := takePipe(); err == nil {
		p.giveBack(p.awaitPoll())
	}
	runtime.Gosched() // who was woken by the same poll goes first
}

type pipe struct{ r, w *os.File }

// idlePipes holds as many as goroutines ever yielded at once.
var idlePipes = make(chan pipe, 64)

func takePipe() (p pipe, err error) {
	select {
	case p = <-idlePipes:
	default:
		p.r, p.w, err = os.Pipe()
	}
	return p, err
}

func (p pipe) giveBack(usable bool) {
	if usable {
		select {
		case idlePipes <- p:
			return
		default:
		}
	}
	p.r.Close()
	p.w.Close()
}

// awaitPoll sends a byte through the pipe, and says whether that worked.
func (p pipe) awaitPoll() bool {
	conn, err := p.r.SyscallConn()
	if err != nil {
		return false
	}
	var b [1]byte
	sent := 0
	err = conn.Read(func(uintptr) (done bool) {
		if sent > 0 {
			return true
		}
		sent, _ = p.w.Write(b[:]) // only here: conn.Read forgets what a poll has found before it
		return sent == 0
	})
	if err != nil || sent == 0 {
		return false
	}
	_, err = p.r.Read(b[:])
	return err == nil
}
